// Checks that a redlock protects a counter that is read and written in separate commands. The nodes of a cluster share
// their data, so each Redlock gets a single client, as for a single Redis server.
const assert = require('node:assert/strict');
const Redis = require('ioredis');
const Redlock = require('redlock');
const { servers, range, unique, run } = require('./support');

async function acquire(redlock, resources) {
  for (;;) {
    try {
      return await redlock.lock(resources, 60_000);
    } catch (error) {
      // By default, redlock gives up after ten attempts.
      if (error.name !== 'LockError') {
        throw error;
      }
    }
  }
}

run(async () => {
  const resources = [unique('first'), unique('second')];
  const counter = unique('counter');
  const errors = [];
  const clients = [...servers, ...servers].map((server) => new Redis(server));
  await Promise.all(
    clients.map(async (client) => {
      const redlock = new Redlock([client]).on('clientError', (error) => errors.push(error));
      for (const _ of range(15)) {
        const lock = await acquire(redlock, resources);
        const value = Number(await client.get(counter));
        await lock.extend(60_000);
        await client.set(counter, value + 1);
        await lock.unlock();
      }
    }),
  );
  assert.equal(Number(await clients[0].get(counter)), 15 * clients.length);
  assert.equal(await clients[0].exists(resources), 0);
  assert.deepEqual(errors, []);
});
