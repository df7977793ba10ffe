import test from 'ava';
import { Model } from '../../src/analysis/model/model.ts';
import { MAX_FETCH_POSITIONS, MAX_GROUP_MEMBERS, MAX_PRODUCERS } from '../../src/limits.ts';
import { fetchRound, produced, request } from '../helpers/model-facts.ts';

test('beyond MAX_GROUP_MEMBERS the oldest member is dropped, and reported', (t) => {
  const { groups, limits } = new Model();
  for (let member = 0; member <= MAX_GROUP_MEMBERS; member++) groups.recordRequest(request, 'billing', `m${member}`, 1);
  t.is([...groups.members()].length, MAX_GROUP_MEMBERS);
  t.is(groups.member('billing', 'm0', request.server), undefined);
  t.is(limits.dropped.get('group members'), 1);
});

test('beyond MAX_GROUP_MEMBERS the oldest member stays if the filter selects its client', (t) => {
  const { clients, groups, limits } = new Model();
  const selectedClient = clients.ensure('selected', '10.0.0.8');
  limits.priorityOf = (entry) => (entry.request?.client === selectedClient ? 'chosen' : 'context');

  const oldest = groups.recordRequest({ ...request, client: selectedClient }, 'billing', 'oldest', 1);
  for (let member = 0; member < MAX_GROUP_MEMBERS; member++) groups.recordRequest(request, 'billing', `m${member}`, 1);

  t.true(groups.member('billing', 'oldest', request.server) === oldest);
});

test('beyond MAX_FETCH_POSITIONS a further partition is reported, and the others are still followed', (t) => {
  const { fetchers, limits } = new Model();
  const fetcher = fetchers.beginRound(0, fetchRound);
  for (let partition = 0; partition <= MAX_FETCH_POSITIONS; partition++) fetchers.ensurePosition(fetcher, 'orders', partition);
  t.not(fetchers.ensurePosition(fetcher, 'orders', 0), null);
  t.deepEqual([...limits.dropped.values()], [1]);
});

test('beyond MAX_PRODUCERS the oldest connection is dropped, and reported', (t) => {
  const { producers, limits } = new Model();
  for (let stream = 0; stream <= MAX_PRODUCERS; stream++) producers.recordProduce(stream, produced);
  t.false(producers.connections.has(0));
  t.is(limits.dropped.get('producing connections'), 1);
});
