import test from 'ava';
import { clientSetting, lacksSetting } from '../../../src/analysis/wording/client-settings.ts';
import { messageText } from '../../../src/wording/message.ts';
import { connectionFrom } from '../../helpers/cluster-lab.ts';
import { apiVersions } from '../../helpers/lab.ts';
import { modelOf } from '../rules/scene.ts';

for (const [libraries, setting, expected, isLacking] of [
  [['apache-kafka-java'], 'max.poll.records', 'max.poll.records', false],
  [['librdkafka'], 'max.poll.records', "max.poll.records (or your library's equivalent)", true],
  [['librdkafka'], 'fetch.max.wait.ms', 'fetch.wait.max.ms', false],
  [['aiokafka'], 'enable.idempotence=true', 'enable_idempotence=True', false],
  [['sarama'], 'session.timeout.ms', 'Consumer.Group.Session.Timeout', false],
  [['sarama'], 'enable.idempotence=true', 'Producer.Idempotent=true, Producer.RequiredAcks=WaitForAll and Net.MaxOpenRequests=1', false],
  [['kafka-python'], 'enable.idempotence=true', 'enable_idempotence=True (since kafka-python 2.2)', false],
  [['aiokafka'], 'security.protocol=SSL', 'security_protocol=SSL and an ssl_context', false],
  [['aiokafka'], 'security.protocol=SASL_SSL', 'security_protocol=SASL_SSL and an ssl_context', false],
  [['kgo'], 'auto.offset.reset=earliest', 'ConsumeResetOffset(NewOffset().AtStart()), and the same in any ConsumeStartOffset', false],
  [['unheard-of'], 'session.timeout.ms', "session.timeout.ms (or your library's equivalent)", false],
  [['sarama', 'librdkafka'], 'session.timeout.ms', "session.timeout.ms (or your library's equivalent)", false],
] as const)
  test(`advice writes ${setting} for ${libraries.join(' and ')} as ${expected}`, async (t) => {
    const { model } = await modelOf(libraries.map((name, index) => connectionFrom(`app-${index}`, [apiVersions(1, name, '2.4.0')])));
    const clients = libraries.map((_, index) => model.clients.ensure(`app-${index}`, '10.0.0.9'));
    t.is(messageText(clientSetting(model, clients, setting)), expected);
    t.is(lacksSetting(model, clients, setting), isLacking);
  });
