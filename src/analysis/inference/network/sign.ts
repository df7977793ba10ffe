/** The possible causes, the most specific first. `cut` means that the network path delivered nothing at all. */
export const CAUSES = [
  'idle-timeout',
  'accept-queue',
  'mtu',
  'cut',
  'host-down',
  'loss',
  'nagle',
  'receive-buffer',
  'send-buffer',
  'congestion-window',
] as const;
export type NetworkCause = (typeof CAUSES)[number];

/** An observation that a capture can show, and what it implies for each cause of a network fault. */
export interface Sign<Evidence> {
  /** The observation in words, which is also the title of its test. */
  readonly shows: string;
  readonly supports?: readonly NetworkCause[];
  readonly rulesOut?: readonly NetworkCause[];
  readonly isPresent: (evidence: Evidence) => boolean;
}
