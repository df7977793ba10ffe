// The config resources that the command line of `describe` asks for.

import type { Configured } from '../../../../configs/conclusions/last-values.ts';
import { BROKER, BROKER_LOGGER } from '../../../../protocol/schema/enums.ts';
import type { SubjectChoice } from '../../../scope/subject-choice.ts';
import { configuredResources } from '../../shared/configs/last-values.ts';
import type { ScopeFacts } from '../../shared/scope-facts.ts';

export function chosenResources({ model }: ScopeFacts, choice: SubjectChoice): Configured[] {
  return configuredResources(model).filter(({ resource: { type, name } }) => isChosenResource(choice, type, name));
}

/** Choosing a broker also chooses its loggers. */
export function isChosenResource(choice: SubjectChoice, type: number, name: string): boolean {
  return choice.filter === null || choice.hasResource(type, name) || (type === BROKER_LOGGER && choice.hasResource(BROKER, name));
}
