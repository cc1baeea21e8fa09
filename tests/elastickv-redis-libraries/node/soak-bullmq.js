// The workload of BullMqChaosIT. Runs BullMQ producers and a worker on each node until standard input is closed, and
// then checks that every job whose addition was acknowledged is completed with the right result.
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { Queue, Worker } = require('bullmq');
const { servers, range, unique, until, run, sleep } = require('./support');

const name = unique('soak');
const acknowledged = [];
const runs = new Map();
const errors = new Map();
let producing = true;

function count(counts, key) {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}

function countError(error) {
  count(errors, error.message.replace(/\d+/g, 'N').slice(0, 100));
}

async function produce(queue, producer) {
  for (let n = 0; producing; n++) {
    const jobId = `job-${producer}-${n}`;
    try {
      await queue.add('echo', { jobId, failsOnce: n % 7 === 0 }, { jobId, attempts: 100, delay: n % 5 ? 0 : 500 });
      acknowledged.push(jobId);
    } catch (error) {
      countError(error);
    }
    await sleep(250);
  }
}

async function work(job) {
  if (job.data.failsOnce && job.attemptsMade === 0) {
    throw new Error('planned failure');
  }
  count(runs, job.id);
  return job.data.jobId;
}

/** Returns the acknowledged jobs that the cluster does not list as completed. */
async function unfinished(queue) {
  const completed = new Set(await queue.getRanges(['completed'], 0, -1));
  return acknowledged.filter((id) => !completed.has(id));
}

run(async () => {
  const queues = servers.map((connection) => new Queue(name, { connection }).on('error', countError));
  // By default, BullMQ marks a job as failed when the job loses its worker a second time, which faults make likely.
  const options = { concurrency: 4, maxStalledCount: 1000 };
  const workers = servers.map((connection) => new Worker(name, work, { connection, ...options }).on('error', countError));
  await Promise.all([...queues, ...workers].map((each) => each.waitUntilReady()));
  const producers = range(4 * queues.length).map((n) => produce(queues[n % queues.length], n));
  console.log('started');
  await once(process.stdin.resume(), 'end');
  producing = false;
  await Promise.all(producers);

  try {
    const isDone = async () => (await sleep(1000), (await unfinished(queues[0])).length === 0);
    await until('all acknowledged jobs are completed', isDone, 300);
  } finally {
    const repeated = [...runs.values()].filter((times) => times > 1).length;
    console.log(`${acknowledged.length} jobs were acknowledged, and ${repeated} jobs ran more than once.`);
    console.log('Jobs:', await queues[0].getJobCounts(), '\nErrors that BullMQ reported:', errors);
    console.log('Unfinished jobs:', (await unfinished(queues[0])).slice(0, 20));
  }
  assert.ok(acknowledged.length > 0, 'No job was acknowledged.');
  assert.deepEqual(acknowledged.filter((id) => !runs.has(id)), []);
  for (let from = 0; from < acknowledged.length; from += 100) {
    const ids = acknowledged.slice(from, from + 100);
    assert.deepEqual(await Promise.all(ids.map(async (id) => (await queues[0].getJob(id))?.returnvalue)), ids);
  }
});
