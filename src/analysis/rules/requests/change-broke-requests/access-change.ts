import { type Message, message } from '../../../../wording/message.ts';
import type { Finding } from '../../../findings/rule.ts';
import { laterLogins } from '../../../inference/access/later-logins.ts';
import type { Model } from '../../../model/model.ts';
import * as say from '../../../names/say.ts';
import { haveLoginFailuresEnded, laterLoginSentence } from '../../../wording/access/login-outcome.ts';
import { refusalAdvice } from '../../../wording/access/refusal-advice.ts';
import { adviceAfterRefusals, refusalOutcome, refusalStateOf } from '../../../wording/access/refusal-outcome.ts';
import type { ErrorSummary } from '../../../wording/requests/error-summary.ts';
import { joinSentences } from '../../../wording/sentences.ts';
import type { ChangeOutcome } from './change-outcome.ts';

type EndFields = Pick<Finding, 'action' | 'outcome' | 'hasEnded'>;

/** The fields that replace the general ones if an ACL or a password was changed. They depend on the state at the end of the capture. */
export function accessChangeFields(model: Model, summary: ErrorSummary, outcome: ChangeOutcome): EndFields {
  const [{ family }] = summary.errors;
  if (family === 'acl') return aclChangeFields(model, summary, outcome);
  return family === 'login' ? credentialChangeFields(model, summary) : {};
}

function aclChangeFields(model: Model, summary: ErrorSummary, outcome: ChangeOutcome): EndFields {
  const state = refusalStateOf(model, summary);
  if (state !== 'lasting') {
    const action = outcome.isUndone ? {} : { action: adviceAfterRefusals(summary, state) };
    return { ...action, outcome: outcome.sentence || refusalOutcome(model, summary), hasEnded: state === 'ended' };
  }

  const question: Message | null = outcome.isUndone ? null : message`ask why the change was made, since it may protect data`;
  return { action: joinSentences(question, refusalAdvice(model, summary, { isAfterChange: true })) ?? undefined };
}

function credentialChangeFields(model: Model, { failures, clients }: ErrorSummary): EndFields {
  const outcome = laterLoginSentence(model, failures);
  if (outcome === null) return {};
  if (!failures.every((failure) => laterLogins(model).has(failure))) return { outcome };

  return {
    outcome,
    hasEnded: haveLoginFailuresEnded(model, failures),
    action: message`nothing is left to correct in ${say.clientsInBrief(clients)}. Next time, update the clients together with the password`,
  };
}
