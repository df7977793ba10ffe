import type { PrintArguments } from '../arguments/chosen-format.ts';
import type { WantedExchange } from '../arguments/wanted-exchange.ts';
import { ExitCode } from '../exit-code.ts';
import type { Run } from '../run/run.ts';
import { extract } from './extract-output.ts';
import { notFoundError, ShowSelector } from './show-selector.ts';

/** Implements `show -w`: writes the packets of the wanted exchange. If there is none, it throws and leaves the file as it is. */
export async function extractExchange(wanted: WantedExchange, parsed: PrintArguments, run: Run, path: string): Promise<void> {
  const selector = await ShowSelector.create(wanted, parsed, run);
  const pass = {
    apis: parsed.api ?? (wanted.isOfAnyApi ? 'all' : undefined),
    filter: selector,
    maxExchanges: wanted.isUnique ? 1 : undefined,
    namesTopics: selector.contentFilter !== null,
    // The wanted exchange may be the copy that a proxy forwarded.
    showsCopies: true,
    // With `continue`, exchanges are numbered as the main command has printed them, even if the captures are read again.
    ifAbandoned: wanted.isUnique ? 'continue' : undefined,
    beforeWriting() {
      if (selector.isEmpty && run.outcome.exitCode !== ExitCode.unreadable) throw notFoundError(run, selector.notFoundMessage);
    },
  } as const;
  await extract(run, pass, path);
}
