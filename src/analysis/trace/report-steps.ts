import { groupBy } from '../../base/collections.ts';
import type { ReportSteps, StepRow } from '../../contract/step-row.ts';
import { isoTime } from '../../contract/time.ts';
import { MAX_REPORT_STEP_TEXT } from '../../limits.ts';
import { PacketNames } from '../../request/instants.ts';
import { clientKey } from '../../wording/steps.ts';
import type { Model } from '../model/model.ts';
import { timedStepRows } from './rows.ts';
import type { Tracer } from './tracer.ts';

/** The estimated length of a step row as JSON, without its text and client id. */
const ROW_CHARACTERS = 300;

/** The steps that fit in the report. They are taken from the clients round-robin, so that a busy client can't crowd out the others. */
export function reportSteps(tracer: Tracer, model: Model): ReportSteps {
  // Use one unnamed capture, because the report must not contain file paths.
  const all = timedStepRows(tracer, model, new PacketNames([''])).map(({ row, first }) =>
    first.shiftNanos ? Object.assign(row, { shiftMs: first.shiftNanos / 1e6 }) : row,
  );
  const turns = [...groupBy(all, clientKey).values()].flatMap((steps) => steps.map((step, turn) => ({ step, turn })));
  const kept = new Set<StepRow>();
  let room = MAX_REPORT_STEP_TEXT;
  for (const { step } of turns.sort((one, other) => one.turn - other.turn)) {
    room -= ROW_CHARACTERS + step.text.length + (step.clientId?.length ?? 0);
    if (room < 0) break;
    kept.add(step);
  }
  const isWhole = kept.size === all.length && tracer.stoppedAt === null;
  const end = tracer.stoppedAt && isoTime(tracer.stoppedAt);
  const omission = `Later steps are left out to keep this page small${end ? `, and nothing after ${end} is counted` : ''}.`;
  const note = `${omission} kafka-dissect trace --client-id ID shows the steps of one client.`;
  return { steps: all.filter((step) => kept.has(step)), stepsNote: isWhole ? '' : note };
}
