import type { PrintArguments } from '../arguments/chosen-format.ts';
import type { WantedExchange } from '../arguments/wanted-exchange.ts';
import { ExitCode } from '../exit-code.ts';
import type { Run } from '../run/run.ts';
import { extract } from './extract-output.ts';
import { notFoundError, ShowSelector } from './show-selector.ts';

/** Implements `show -w`: writes the packets of the wanted exchange to `path`. If no exchange matches, it throws without writing. */
export async function extractExchange(wanted: WantedExchange, parsed: PrintArguments, run: Run, path: string): Promise<void> {
  const selector = await ShowSelector.create(wanted, parsed, run);
  const pass = {
    apis: parsed.api ?? (wanted.isOfAnyApi ? 'all' : undefined),
    filter: selector,
    maxExchanges: wanted.isUnique ? 1 : undefined,
    namesTopics: selector.contentFilter !== null,
    // The wanted exchange may be the copy that a proxy forwarded.
    showsCopies: true,
    // The captures may have to be read again, as when they turn out to be concatenated. With `continue`, the exchanges that were already
    // read keep their numbers, as they do in the main command's list, from which the user took the number.
    ifAbandoned: wanted.isUnique ? 'continue' : undefined,
    beforeWriting() {
      if (selector.isEmpty && run.outcome.exitCode !== ExitCode.unreadable) throw notFoundError(run, selector.notFoundMessage);
    },
  } as const;
  await extract(run, pass, path);
}
