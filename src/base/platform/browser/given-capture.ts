import type { CaptureInput } from './open-source.ts';

export type GivenCapture = CaptureInput;

export function captureInputs(given: readonly GivenCapture[]): CaptureInput[] {
  return [...given];
}
