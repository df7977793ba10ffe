import { useEffect, useState } from 'preact/hooks';
import { exactMillisText, pluralize } from '../../base/text/quantities.ts';
import { endpointsFilter } from '../../contract/wireshark-filter.ts';
import type { MessageView } from '../../output/report/message-view.ts';
import type { ListedExchange, Report } from '../../output/report/report.ts';
import { useReport } from '../context.ts';
import { clock, commandOf } from '../format.ts';
import { Configs } from './config-table.tsx';
import { Checkbox, Linked } from './controls.tsx';
import { Message } from './message.tsx';

const SIZE_BYTES = 4;
/** APIs whose request is shown first, because their response only confirms the write. */
const WRITES = /^(Produce|Envelope|OffsetCommit|Create|Delete|Alter|IncrementalAlter)/;

export function ExchangeDetail({ exchange }: { readonly exchange: ListedExchange }) {
  const { report, view, browser } = useReport();
  const { api, version, clientId, server, isBad } = exchange;
  const wantsRequest = view.side === '' ? WRITES.test(api) && !isBad : view.side === 'request';
  const side = wantsRequest || exchange.response === null ? 'request' : 'response';
  const [message, setMessage] = useState<MessageView | Error | null>(null);
  const read = browser?.message;
  useEffect(() => {
    // The worker replies in order, so the last reply belongs to the latest selection.
    read?.(exchange, side).then(setMessage, setMessage);
  }, [read, exchange, side]);
  const shown = message instanceof Error ? null : message;
  return (
    <>
      <h3>
        {api} v{version} from{' '}
        <Linked text={[clientId ? [clientId, `client ${clientId}`] : 'a client without an id', ' to ', [server, `broker ${server}`]]} />
      </h3>
      <dl>
        {Object.entries(factsOf(exchange, report)).map(
          ([name, value]) =>
            value && (
              <div key={name}>
                <dt>{name}</dt>
                <dd>
                  <bdi>{value}</bdi>
                </dd>
              </div>
            ),
        )}
      </dl>
      <div class="tabs">
        {(['request', 'response'] as const).map((each) => {
          const frame = report.frames[exchange[each] ?? -1];
          return (
            <button
              key={each}
              type="button"
              disabled={!frame}
              aria-pressed={each === side}
              onClick={() => browser?.setView({ side: each })}
            >
              {frame ? `${each}, ${pluralize(frame.size + SIZE_BYTES, 'byte')}` : `no ${each}`}
            </button>
          );
        })}
        {shown?.configs && <Checkbox name="tree" label="as tree and bytes" />}
      </div>
      {message instanceof Error && <p class="bad">{message.message}</p>}
      {shown?.configs && !view.tree ? <Configs {...shown.configs} /> : shown && <Message key={shown} message={shown} />}
    </>
  );
}

function factsOf(exchange: ListedExchange, report: Report): Record<string, string | null> {
  const { id, time, subject, result, latencyMs, client, server, principal, first, last } = exchange;
  const { files } = report;
  const packets = [first, ...(last === null ? [] : [last])].map(([file, packet]) =>
    files.length > 1 ? `${packet} of ${files[file]}` : packet,
  );
  return {
    Sent: time && `${clock(time, 6)} UTC`,
    Request: subject,
    Result: result,
    Latency: latencyMs === null ? null : exactMillisText(latencyMs),
    Connection: `${client} → ${server}`,
    Principal: principal,
    Packets: packets.join(' to '),
    [files.length > 1 ? `Wireshark filter for ${files[first[0]]}` : 'Wireshark filter']: endpointsFilter(exchange, exchange.correlationId),
    Command: commandOf(report, ['show', id]),
  };
}
