import { useMemo } from 'preact/hooks';
import { groupBy } from '../../base/collections.ts';
import type { ReportStep } from '../../contract/step-row.ts';
import { brokersText, spanText, withoutSetup } from '../../wording/steps.ts';
import { clientMenu } from '../client-menu.ts';
import { useReport } from '../context.ts';
import { defaultClient } from '../default-selection.ts';
import { clock } from '../format.ts';
import { useChosenSubject } from '../subjects.ts';
import { axisMillis } from '../time-axis.ts';
import { Checkbox, ExchangeLink, PageLinks, SelectedTime } from './controls.tsx';
import { Prose } from './prose.tsx';

const STYLES = { error: 'bad', change: 'change', routine: '', connection: 'soft', setup: 'soft' };

/** The trace of one client in the selected time. */
export function Steps() {
  const { report, view, selection, browser } = useReport();
  const clients = useMemo(() => clientMenu(report), [report]);
  const exchanges = useMemo(() => groupBy(report.exchanges, ({ time, client, api }) => `${time} ${client} ${api}`), [report]);
  const subject = useChosenSubject();
  const byDefault = useMemo(() => defaultClient(report, clients, subject), [report, clients, subject]);
  const chosen = clients.find(({ name }) => name === view.client) ?? byDefault;
  if (chosen === undefined) return null;

  const isInTime = ({ firstTime, shiftMs, durationMs }: ReportStep) => {
    const start = axisMillis(firstTime, shiftMs);
    return selection === null || (start < selection.end && start + (durationMs ?? 0) >= selection.start);
  };
  const steps = (view.setup ? chosen.steps : withoutSetup(chosen.steps)).filter(isInTime);
  return (
    <section id="steps">
      <div class="bar">
        <h2>Trace</h2>
        <select
          aria-label="Client"
          value={chosen.name}
          onChange={({ currentTarget }) => browser?.navigate({ client: currentTarget.value })}
        >
          {clients.map(({ name, label }) => (
            <option key={name} value={name}>
              {label}
            </option>
          ))}
        </select>
        <SelectedTime />
        <Checkbox name="setup" label="with setup" />
        <PageLinks id="trace" subjects={[`client ${chosen.steps[0].clientId}`]} />
      </div>
      {report.stepsNote && <p class="soft">{report.stepsNote}</p>}
      <section class="scrolled" tabIndex={0} aria-label="Steps">
        <table>
          <thead>
            <tr>
              <th>Time</th>
              <th>Step</th>
              <th>To</th>
              <th class="number">Lasted</th>
            </tr>
          </thead>
          <tbody>
            {steps.map((step) => (
              <tr key={step}>
                <td>
                  <ExchangeLink exchange={exchanges.get(`${step.firstTime} ${step.client} ${step.apiName}`)?.[0].id}>
                    {clock(step.firstTime, 3)}
                  </ExchangeLink>
                </td>
                <td class={STYLES[step.kind]}>
                  <bdi>
                    <Prose text={step.text} />
                  </bdi>
                </td>
                <td class="soft">{brokersText([step])}</td>
                <td class="number soft">{spanText(step)}</td>
              </tr>
            ))}
          </tbody>
        </table>
        {steps.length === 0 && <p class="empty">None in the selected time.</p>}
      </section>
    </section>
  );
}
