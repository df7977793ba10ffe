import { message } from '../../../../wording/message.ts';
import type { Finding, PartialFinding } from '../../../findings/rule.ts';

/** One way in which the capture falls short. It is reported as a problem, unless it sets `harm` to null. */
export type Defect = PartialFinding & Pick<Finding, 'count' | 'isAboutKeys'>;

export const MAY_BE_MISSING = message`findings may be missing`;
