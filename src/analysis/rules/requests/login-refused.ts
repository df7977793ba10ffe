import { message, plain, typed } from '../../../printed/message.ts';
import type { Rule } from '../../findings/rule.ts';
import * as say from '../../findings/say.ts';
import { describeErrors, reasonMessage, reportableErrorsOf } from './shared/triage.ts';

export const loginRefused: Rule = {
  code: 'login-refused',
  docs: {
    what: 'A broker refused a SASL login.',
    routineWhen: 'It is a scanner, or one mistyped password.',
    action: "Check the client's credentials, and that its sasl.mechanism is enabled on that listener.",
  },
  causedBy: ['change-broke-requests'],
  *find(cluster) {
    for (const group of reportableErrorsOf(cluster, 'login', ({ code, details }) => [code, details.login])) {
      const {
        origin,
        details: { login },
      } = group[0].failure;
      const { clients, errors, often, members } = describeErrors(cluster, group);
      const users = group.flatMap(({ failure }) => failure.details.login?.user ?? []).map((name) => typed('user', name));
      const user = users.length > 0 ? message` as ${say.listed(users)}` : '';
      const mechanism = login?.mechanism ? message` with ${plain(login.mechanism)}` : '';
      yield {
        ...members,
        message: message`${say.server(origin.server)} refused the login of ${clients}${user}${mechanism} ${often}: ${errors}, ${reasonMessage(group[0].failure)}`,
      };
    }
  },
};
