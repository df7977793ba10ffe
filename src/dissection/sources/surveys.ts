import type { CaptureInput } from '../../base/platform/open-source.ts';
import type { Survey } from './survey.ts';

/** Ends a pass whose captures must be read again from their start. */
export class PassAbandoned extends Error {}

/** The surveys that the passes of one command have made. Later passes over the same captures use them. */
export class Surveys {
  readonly #all: { readonly captures: readonly CaptureInput[]; readonly survey: Survey }[] = [];

  of(wanted: readonly CaptureInput[]): Survey | null {
    const isWanted = (captures: readonly CaptureInput[]) =>
      captures.length === wanted.length && captures.every((capture, index) => capture === wanted[index]);
    return this.#all.find(({ captures }) => isWanted(captures))?.survey ?? null;
  }

  add(captures: readonly CaptureInput[], survey: Survey): void {
    this.#all.push({ captures, survey });
  }
}

/**
 * Calls `work`, and calls it again if one of its passes is abandoned. That happens at most once for a set of captures, since their survey is
 * then known. So `work` must create all that its passes change, and show nothing before they have ended.
 */
export async function withSurveys<Result>(work: (surveys: Surveys) => Promise<Result>, surveys = new Surveys()): Promise<Result> {
  for (;;) {
    try {
      return await work(surveys);
    } catch (error) {
      if (!(error instanceof PassAbandoned)) throw error;
    }
  }
}
