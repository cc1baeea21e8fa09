// Checks that limiters on different nodes together admit exactly the configured number of requests.
const assert = require('node:assert/strict');
const Redis = require('ioredis');
const { RateLimiterRedis, RateLimiterRes } = require('rate-limiter-flexible');
const { servers, range, unique, run } = require('./support');

run(async () => {
  const key = unique('user');
  const limiters = servers.map(
    (server) => new RateLimiterRedis({ storeClient: new Redis(server), points: 100, duration: 600 }),
  );
  const results = await Promise.allSettled(range(300).map((n) => limiters[n % limiters.length].consume(key)));
  const remaining = results.filter((result) => result.value).map((result) => result.value.remainingPoints);
  assert.deepEqual(remaining.sort((a, b) => a - b), range(100));
  assert.deepEqual(results.filter(({ reason }) => reason && !(reason instanceof RateLimiterRes)), []);
  const state = await limiters[0].get(key);
  assert.equal(state.consumedPoints, 300);
  assert.ok(state.msBeforeNext > 0 && state.msBeforeNext <= 600_000);
});
