import test from 'ava';
import { ClientRoutes } from '../../src/dissection/clusters/client-routes.ts';
import { MAX_REMEMBERED_BYTES } from '../../src/limits.ts';

const route = (stream: number, reportedId: string | null = null) => ({ stream, server: '10.0.0.1:9092', reportedId });
const longName = (index: number) => String(index).padEnd(10_000);
const MANY = MAX_REMEMBERED_BYTES / longName(0).length;

test('a connection has one route, until it closes', (t) => {
  const routes = new ClientRoutes();
  routes.add('app', route(0));
  t.deepEqual(routes.add('app', route(0, 'cluster')), [route(0, 'cluster')]);

  routes.remove('app', 0);
  t.deepEqual(routes.add('app', route(1)), [route(1)]);
});

for (const areClosed of [true, false]) {
  test(`a route ${areClosed ? 'outlasts many others that close' : 'is forgotten after too many others that never close'}`, (t) => {
    const routes = new ClientRoutes();
    routes.add('app', route(0));
    for (let stream = 2; stream < MANY; stream++) {
      routes.add(longName(stream), route(stream));
      if (areClosed) routes.remove(longName(stream), stream);
    }
    t.is(routes.add('app', route(1)).length, areClosed ? 2 : 1);
  });
}
