import { literal, message } from '../../../wording/message.ts';
import { failedChecks } from '../../findings/failed-checks.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../names/say.ts';

export const checkFailed: Rule = {
  code: 'check-failed',
  docs: {
    title: 'Internal error in a fault check',
    what: 'A check stopped because of a bug in kafka-dissect, so its findings are missing. Commands print all other results, and exit with 70.',
    routineWhen: 'Never.',
    action: 'Report the bug, with the lines that the command printed on stderr.',
  },
  *find(model) {
    const failed = failedChecks(model);
    if (failed.size === 0) return;
    const codes = Array.from(failed.keys(), (code) => literal(code));
    const errors = Array.from(failed.values(), (error) => say.quoted(String(error)));
    yield {
      title: message`findings may be missing: the ${say.plural(failed.size, 'check')} for ${say.list(codes)} failed`,
      text: [message`a bug in kafka-dissect caused the error ${say.list(errors)}`],
      doubt: message`whether the capture shows ${say.list(codes, codes.length)} is unknown`,
      about: {},
      count: failed.size,
      first: null,
      last: null,
      evidence: null,
    };
  },
};
