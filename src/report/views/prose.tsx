import { useReport } from '../context.ts';

/** A number with a unit of `durationText`, `bytesText` or `sizeText`, or a percent sign. */
const QUANTITY = /(\d[\d,.]* (?:(?:ms|s|min|h|d|[kMGT]?B|[KMGT]iB)\b|%))/;

/** A text whose lines don't break between a number and its unit. A no-break space would do that too, but would be copied with the text. */
export function Prose({ text }: { readonly text: string }) {
  // The stored page keeps its sentences whole, so that the file can be searched as text.
  if (useReport().browser === null) return <>{text}</>;

  // `split` puts the matches at the odd indexes.
  const parts = text.split(QUANTITY);
  return (
    <>
      {parts.map((part, index) =>
        index % 2 === 0 ? (
          part
        ) : (
          <span key={index} class="quantity">
            {part}
          </span>
        ),
      )}
    </>
  );
}
