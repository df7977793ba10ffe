import test from 'ava';
import { blindSpotOf, hasDroppedAtLimit } from '../../../../src/analysis/inference/capture/blind-spots.ts';
import { Model } from '../../../../src/analysis/model/model.ts';
import { MAX_CLIENT_TOPICS, MAX_COMMITTED_OFFSETS, MAX_FETCH_POSITIONS, MAX_GROUP_MEMBERS } from '../../../../src/limits.ts';
import { fetchRound, request } from '../../../helpers/model-facts.ts';

const blindSpots = (model: Model) => (['writes', 'reads', 'commits'] as const).map((activity) => blindSpotOf(model, activity, {}));

test('commits are not denied once committed offsets were dropped', (t) => {
  const model = new Model();
  for (let partition = 0; partition <= MAX_COMMITTED_OFFSETS; partition++)
    model.offsets.recordCommit({ request, group: 'billing', topic: 'orders', isId: false, partition, offset: 1, member: null });
  t.deepEqual(blindSpots(model), [null, null, 'limit']);
});

test('writes and reads are not denied once traffic was dropped', (t) => {
  const model = new Model();
  for (let topic = 0; topic <= MAX_CLIENT_TOPICS; topic++) model.traffic.recordRequest(request, 'consumer', `t${topic}`, false, 0);
  t.deepEqual(blindSpots(model), ['limit', 'limit', null]);
});

test('dropped members and fetch positions are blind spots', (t) => {
  const model = new Model();
  for (let member = 0; member <= MAX_GROUP_MEMBERS; member++) model.groups.recordRequest(request, 'billing', `m${member}`, 1);
  t.true(hasDroppedAtLimit(model, 'members'));
  t.false(hasDroppedAtLimit(model, 'positions'));
  const fetcher = model.fetchers.beginRound(0, fetchRound);
  for (let partition = 0; partition <= MAX_FETCH_POSITIONS; partition++) model.fetchers.ensurePosition(fetcher, 'orders', partition);
  t.true(hasDroppedAtLimit(model, 'positions'));
});
