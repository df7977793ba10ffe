import test from 'ava';
import { clientSetting, lacksSetting } from '../../../src/analysis/findings/wording/client-settings.ts';
import { messageText } from '../../../src/wording/message.ts';
import { connectionFrom } from '../../helpers/cluster-lab.ts';
import { apiVersions } from '../../helpers/lab.ts';
import { modelOf } from '../rules/scene.ts';

for (const [libraries, setting, expected, isLacking] of [
  [['apache-kafka-java'], 'max.poll.records', 'max.poll.records', false],
  [['librdkafka'], 'max.poll.records', 'max.poll.records (in Java)', true],
  [['librdkafka'], 'fetch.max.wait.ms', 'fetch.wait.max.ms', false],
  [['aiokafka'], 'enable.idempotence=true', 'enable_idempotence=True', false],
  [['sarama'], 'session.timeout.ms', 'Consumer.Group.Session.Timeout', false],
  [['unheard-of'], 'session.timeout.ms', 'session.timeout.ms (in Java)', false],
  [['sarama', 'librdkafka'], 'session.timeout.ms', 'session.timeout.ms (in Java)', false],
] as const)
  test(`advice writes ${setting} for ${libraries.join(' and ')} as ${expected}`, async (t) => {
    const { model } = await modelOf(libraries.map((name, index) => connectionFrom(`app-${index}`, [apiVersions(1, name, '2.4.0')])));
    const clients = libraries.map((_, index) => model.clients.of(`app-${index}`, '10.0.0.9'));
    t.is(messageText(clientSetting(model, clients, setting)), expected);
    t.is(lacksSetting(model, clients, setting), isLacking);
  });
