import { changeTimeText } from '../../wording/change-time.ts';
import { useReport } from '../context.ts';
import { clock } from '../format.ts';
import { isSelected } from '../time-axis.ts';
import { EvidenceLink, Linked, SelectedTime } from './controls.tsx';

/** Config changes and other admin operations in the selected time. */
export function Changes() {
  const { report, selection } = useReport();
  const marks = report.marks.filter(({ time }) => isSelected(time, selection));
  return (
    <section id="changes">
      <div class="bar">
        <h2>Changes</h2>
        <SelectedTime />
      </div>
      <section class="scrolled" tabIndex={0} aria-label="Changes">
        <table>
          <thead>
            <tr>
              <th>Time</th>
              <th>Client</th>
              <th>Change</th>
              <th>Evidence</th>
            </tr>
          </thead>
          <tbody>
            {marks.map((mark) => (
              <tr key={mark}>
                <td>{changeTimeText({ notBefore: mark.notBefore ? clock(mark.notBefore, 3) : null, first: clock(mark.time, 3) })}</td>
                <td>{mark.by === null ? <span class="soft">not in the capture</span> : <Linked text={mark.by} />}</td>
                <td>
                  <Linked text={mark.text} />
                </td>
                <td>
                  <EvidenceLink at={mark.at} />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
        {marks.length === 0 && <p class="empty">None in the selected time.</p>}
      </section>
    </section>
  );
}
