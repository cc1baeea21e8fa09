// Checks Keyv, whose operations on many keys use transactions across slots. Keyv reports errors only as events.
const assert = require('node:assert/strict');
const { default: KeyvRedis } = require('@keyv/redis');
const { Keyv } = require('keyv');
const { urls, range, unique, until, run } = require('./support');

run(async () => {
  const errors = [];
  const open = (url, namespace) => new Keyv(new KeyvRedis(url), { namespace }).on('error', (e) => errors.push(e));
  const namespace = unique('cache');
  const caches = urls.map((url) => open(url, namespace));
  const other = open(urls[0], unique('other'));
  await other.set('kept', 1);

  // All writers overwrite the same keys. Each setMany is atomic, so all keys end up with the value of one writer.
  const keys = range(100).map((n) => `key${n}`);
  await Promise.all(range(12).map((n) => caches[n % caches.length].setMany(keys.map((key) => ({ key, value: { n } })))));
  const winner = await caches[0].get(keys[0]);
  assert.ok(winner);
  for (const cache of caches) {
    assert.deepEqual(await cache.getMany(keys), keys.map(() => winner));
  }

  await caches[0].deleteMany(keys.slice(50));
  assert.deepEqual(await caches.at(-1).hasMany(keys), range(100).map((n) => n < 50));
  await caches[0].set('brief', 1, 200);
  await until('the entry has expired', async () => !(await caches.at(-1).has('brief')));
  await caches.at(-1).clear();
  assert.deepEqual(await caches[0].hasMany(keys), keys.map(() => false));
  assert.equal(await other.get('kept'), 1);
  assert.deepEqual(errors, []);
});
