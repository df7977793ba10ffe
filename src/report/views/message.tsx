import { useMemo, useState } from 'preact/hooks';
import { countWhile } from '../../base/collections.ts';
import type { FieldRow, MessageView } from '../../output/report/message-view.ts';
import { regionNames } from '../../output/tree/regions.ts';
import { ancestorsOf, FieldTree, initiallyFolded } from './field-tree.tsx';
import { Rows } from './rows.tsx';
import { useMedia } from './use-media.ts';

/** A message as a tree and as bytes. Selecting on one side highlights the other. The first error code, if any, is selected initially. */
export function Message({ message }: { readonly message: MessageView }) {
  const { rows, regions, hidden, versionNote, schema } = message;
  const [chosen, setChosen] = useState(() => rows.findIndex(({ field, code }) => field.isError && code !== ''));
  const [folded, setFolded] = useState(() => without(initiallyFolded(rows), ancestorsOf(rows, chosen)));
  const legend = useMemo(() => [...new Set(regions.map(({ region }) => region))], [regions]);
  const row = rows[chosen];

  function chooseByte(at: number): void {
    const index = innermostAt(rows, at);
    setChosen(index);
    setFolded(without(folded, ancestorsOf(rows, index)));
  }

  const toggle = (index: number) => setFolded(folded.has(index) ? without(folded, [index]) : new Set(folded).add(index));
  return (
    <>
      {versionNote && <p class="soft">{versionNote}</p>}
      <p id="field" aria-live="polite">
        {row ? <ChosenField row={row} /> : <span class="soft">Choose a field or a byte: the other side lights up.</span>}
      </p>
      <div class="sides">
        {rows.length === 0 ? (
          <p class="empty">Not decoded: there is no schema for this version.</p>
        ) : (
          <FieldTree rows={rows} folded={folded} chosen={chosen} onChoose={setChosen} onToggle={toggle} />
        )}
        <Bytes message={message} highlighted={row} onChoose={chooseByte} />
      </div>
      <ul class="regions" aria-label="Colours of the bytes">
        {legend.map((region) => (
          <li key={region} class={`region-${region}`}>
            {regionNames[region].name}
          </li>
        ))}
        {hidden.length > 0 && <li>** hidden: not in this report</li>}
      </ul>
      {schema && (
        <details>
          <summary>Kafka's schema of this message</summary>
          <pre class="scrolled" tabIndex={0}>
            {schema}
          </pre>
        </details>
      )}
    </>
  );
}

function without(all: ReadonlySet<number>, some: readonly number[]): ReadonlySet<number> {
  return new Set([...all].filter((index) => !some.includes(index)));
}

function innermostAt(rows: readonly FieldRow[], at: number): number {
  return rows.findLastIndex(({ start, end }) => at >= start && at < end);
}

function ChosenField({ row: { field, value, code, start, end, remark } }: { readonly row: FieldRow }) {
  return (
    <>
      <strong>{field.name}</strong> <bdi>{value}</bdi> {code && `(${code}) `}
      <span class="soft">
        {end === start ? 'no bytes' : `bytes ${start} to ${end - 1}`}. {remark ?? field.about}
      </span>
    </>
  );
}

interface BytesProps {
  readonly message: MessageView;
  readonly highlighted: FieldRow | undefined;
  readonly onChoose: (at: number) => void;
}

function Bytes({ message: { bytes, regions, hidden }, highlighted, onChoose }: BytesProps) {
  const width = useMedia('(max-width: 680px)') ? 8 : 16;

  function row(index: number, id: string) {
    const from = index * width;
    const cells = Array.from(bytes.subarray(from, from + width), (byte, column) => {
      const at = from + column;
      const region = regions[countWhile(regions, ({ end }) => end <= at)]?.region ?? 'undecoded';
      const isHidden = (hidden[countWhile(hidden, ([, end]) => end <= at)]?.[0] ?? Number.POSITIVE_INFINITY) <= at;
      return {
        at,
        look: highlighted && at >= highlighted.start && at < highlighted.end ? 'lit' : `region-${region}`,
        byte: isHidden ? '**' : byte.toString(16).padStart(2, '0'),
        sign: isHidden ? '*' : asciiSign(byte),
      };
    });
    return (
      <div key={id} class="line">
        <span class="soft">{from.toString(16).padStart(Math.max(4, bytes.length.toString(16).length), '0')} </span>
        {(['byte', 'sign'] as const).map((form) => (
          <span key={form} class={`${form}s`}>
            {cells.map((cell) => (
              <span key={cell.at} class={`${form} ${cell.look}`} onClick={() => onChoose(cell.at)}>
                {cell[form]}
              </span>
            ))}
          </span>
        ))}
      </div>
    );
  }

  const count = Math.ceil(bytes.length / width);
  const active = Math.floor((highlighted?.start ?? -1) / width);
  return <Rows id="bytes" role="group" label="Bytes of the message" count={count} rowPixels={22} active={active} row={row} />;
}

function asciiSign(byte: number): string {
  return byte > 0x1f && byte < 0x7f ? String.fromCharCode(byte) : '·';
}
