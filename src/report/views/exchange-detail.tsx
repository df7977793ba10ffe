import { useEffect, useState } from 'preact/hooks';
import { exactMillisText, pluralize } from '../../base/text/quantities.ts';
import { endpointsFilter } from '../../contract/wireshark-filter.ts';
import type { MessageView } from '../../output/report/message-view.ts';
import type { ListedExchange, Report } from '../../output/report/report.ts';
import { SIZE_PREFIX_BYTES } from '../../protocol/schema/headers.ts';
import { useReport } from '../context.ts';
import { clock, commandOf } from '../format.ts';
import { Configs } from './config-table.tsx';
import { Checkbox, Linked } from './controls.tsx';
import { Message } from './message.tsx';

/** APIs whose request is shown first, because their response only confirms the write. */
const WRITES = /^(Produce|Envelope|OffsetCommit|TxnOffsetCommit|EndTxn|WriteTxnMarkers|Create|Delete|Alter|IncrementalAlter)/;

type Side = 'request' | 'response';

interface ExchangeProps {
  readonly exchange: ListedExchange;
}

export function ExchangeDetail({ exchange }: ExchangeProps) {
  const { view } = useReport();
  const { api, version, clientId, server } = exchange;
  const side = sideToShow(exchange, view.side);
  const message = useMessage(exchange, side);
  const withoutId = exchange.request === null ? 'an unknown client' : 'a client without an id';
  const hasConfigs = !(message instanceof Error) && Boolean(message?.configs);

  return (
    <>
      <h3>
        {api} v{version} from{' '}
        <Linked text={[clientId ? [clientId, `client ${clientId}`] : withoutId, ' to ', [server, `broker ${server}`]]} />
      </h3>
      <ExchangeFacts exchange={exchange} />
      <div class="tabs">
        <SideTab exchange={exchange} side="request" shownSide={side} />
        <SideTab exchange={exchange} side="response" shownSide={side} />
        {hasConfigs && <Checkbox name="tree" label="as tree and bytes" />}
      </div>
      {message && <MessageBody message={message} />}
    </>
  );
}

/** `chosenSide` is empty until the reader chooses a tab. */
function sideToShow({ api, isBad, request, response }: ListedExchange, chosenSide: string): Side {
  if (request === null) return 'response';
  if (response === null || chosenSide === 'request') return 'request';
  if (chosenSide === '' && WRITES.test(api) && !isBad) return 'request';
  return 'response';
}

/** Has the worker decode a message. Null until its first reply. */
function useMessage(exchange: ListedExchange, side: Side): MessageView | Error | null {
  const [message, setMessage] = useState<MessageView | Error | null>(null);
  const read = useReport().browser?.message;
  useEffect(() => {
    // The worker may reply out of order.
    let isCurrent = true;
    const show = (reply: MessageView | Error) => isCurrent && setMessage(reply);
    read?.(exchange, side).then(show, show);
    return () => {
      isCurrent = false;
    };
  }, [read, exchange, side]);
  return message;
}

function ExchangeFacts({ exchange }: ExchangeProps) {
  const { report } = useReport();
  const facts = Object.entries(factsOf(exchange, report)).filter(([, value]) => value);
  return (
    <dl>
      {facts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>
            <bdi>{value}</bdi>
          </dd>
        </div>
      ))}
    </dl>
  );
}

function SideTab({ exchange, side, shownSide }: ExchangeProps & { readonly side: Side; readonly shownSide: Side }) {
  const { report, browser } = useReport();
  const frameIndex = exchange[side];
  const frame = frameIndex === null ? undefined : report.frames[frameIndex];
  return (
    <button type="button" disabled={!frame} aria-pressed={side === shownSide} onClick={() => browser?.setView({ side })}>
      {frame ? `${side}, ${pluralize(frame.size + SIZE_PREFIX_BYTES, 'byte')}` : `no ${side}`}
    </button>
  );
}

function MessageBody({ message }: { readonly message: MessageView | Error }) {
  const { view } = useReport();
  if (message instanceof Error) return <p class="bad">{message.message}</p>;
  if (message.configs && !view.tree) return <Configs {...message.configs} />;
  return <Message key={message} message={message} />;
}

function factsOf(exchange: ListedExchange, report: Report): Record<string, string | null> {
  const { id, time, subject, result, latencyMs, client, server, principal, first, last } = exchange;
  const { files } = report;
  const packets = [first, ...(last === null ? [] : [last])].map(([file, packet]) =>
    files.length > 1 ? `${packet} of ${files[file]}` : packet,
  );
  return {
    [exchange.request === null ? 'Answered' : 'Sent']: time && `${clock(time, 6)} UTC`,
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
