import { fileText } from '../../wording/provenance.ts';
import { useReport } from '../context.ts';

/** Identifies the captures that the report was made from. */
export function Files() {
  const { record, checksums } = useReport().report;
  return (
    <section id="files" aria-label="Files">
      <h2>Files</h2>
      {record.files.map((file, index) => (
        <p key={file.name} class="facts">
          <bdi>{fileText(file)}</bdi>
          {checksums[index] && (
            <span>
              SHA-256 <code>{checksums[index]}</code>
            </span>
          )}
        </p>
      ))}
    </section>
  );
}
