import { bareNames } from '../arguments/subject-words.ts';
import type { ExitCode } from '../exit-code.ts';
import type { Streams } from '../io/streams.ts';
import { hasCapture } from './inputs.ts';
import { Run } from './run.ts';
import type { SubjectArguments, SubjectCommand } from './subject-options.ts';

/** Like {@link Run.of}, but `work` gets the options that mean the same as the subjects: `--client-id billing` for `client billing`. */
export async function runWithSubjects<Parsed extends SubjectArguments>(
  command: SubjectCommand,
  given: Parsed,
  streams: Streams,
  work: (run: Run, parsed: Parsed) => Promise<void>,
): Promise<ExitCode> {
  const parsed = await withMissingCaptures(given, streams);
  return Run.of(parsed, streams, async (run) => {
    if (parsed.subject === undefined) return work(run, parsed);

    const { subjectOptions } = await import('./subject-options.ts');
    const options = await subjectOptions(command, parsed.subject, parsed, run);
    if (options === null) return;

    run.addOptions(options);
    return work(run, { ...parsed, ...options });
  });
}

/** If there is nothing else to read, a name without a kind is a capture that is missing. */
async function withMissingCaptures<Parsed extends SubjectArguments>(parsed: Parsed, streams: Streams): Promise<Parsed> {
  const names = bareNames(parsed);
  if (names.length === 0 || (await hasCapture(parsed, streams))) return parsed;
  return { ...parsed, subject: undefined, otherSubject: undefined, inputs: names };
}
