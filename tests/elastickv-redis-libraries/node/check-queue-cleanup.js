// Checks the methods of BullMQ and Bull that remove many jobs with one script. The keys of the jobs have no hash tag, so
// the keys are spread over all shards. BullMQ 5.32 passes an empty key to the script of drain().
const assert = require('node:assert/strict');
const Bull = require('bull');
const Redis = require('ioredis');
const { servers, range, unique, run, sleep } = require('./support');

const JOBS = 5000;
const redis = new Redis(servers.at(-1));

async function addJobs(queue, opts) {
  for (let added = 0; added < JOBS; added += 500) {
    await queue.addBulk(range(500).map((n) => ({ name: 'job', data: { n }, opts })));
  }
  // clean() removes only the jobs that were added before the current millisecond.
  await sleep(5);
}

const storedJobs = async (name) => (await redis.keys(`bull:${name}:[0-9]*`)).length;

async function checkBullMq({ Queue }) {
  const name = unique('cleanup');
  const queue = new Queue(name, { connection: servers[0] });
  await addJobs(queue, {});
  await queue.add('later', {}, { delay: 3_600_000 });
  await queue.drain();
  assert.deepEqual(await queue.getJobCounts('wait', 'delayed'), { wait: 0, delayed: 1 });
  await queue.drain(true);
  assert.equal(await storedJobs(name), 0);

  await addJobs(queue, {});
  assert.equal((await queue.clean(0, 0, 'wait')).length, JOBS);
  assert.equal(await storedJobs(name), 0);

  await addJobs(queue, { priority: 1 });
  await queue.obliterate({ count: JOBS });
  assert.equal(await storedJobs(name), 0);
  await queue.close();
}

async function checkBull() {
  const name = unique('cleanup');
  const queue = new Bull(name, { redis: servers[0] });
  await addJobs(queue, {});
  assert.equal((await queue.clean(0, 'wait')).length, JOBS);
  assert.equal(await storedJobs(name), 0);

  await addJobs(queue, { delay: 3_600_000 });
  await queue.obliterate({ count: JOBS });
  assert.equal(await storedJobs(name), 0);
  await queue.close();
}

run(async () => {
  await checkBullMq(require('bullmq5'));
  await checkBullMq(require('bullmq'));
  await checkBull();
});
