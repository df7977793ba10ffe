import { networkFindingCodes } from '../network/path-faults.ts';

/** The findings that can explain why a consumer gets no records from a broker, the best explanation first. */
export const fetchObstacles = [
  'change-broke-requests',
  'throttled',
  'right-missing',
  'broker-stopped',
  'broker-unresponsive',
  ...networkFindingCodes,
] as const;
