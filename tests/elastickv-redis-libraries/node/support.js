// Code that the Node.js checks share. The environment variable REDIS_ADDRESSES lists the servers as host:port,...
const { randomUUID } = require('node:crypto');
const { setTimeout: sleep } = require('node:timers/promises');

const servers = process.env.REDIS_ADDRESSES.split(',').map((address) => {
  const [host, port] = address.split(':');
  return { host, port: Number(port) };
});
const urls = servers.map(({ host, port }) => `redis://${host}:${port}`);

const range = (count) => Array.from({ length: count }, (_, i) => i);

/** Returns a name that no earlier run has used. */
const unique = (prefix) => `${prefix}-${randomUUID()}`;

/** Waits until the condition holds, and fails if the condition still does not hold after the given time. */
async function until(description, condition, seconds = 120) {
  const deadline = Date.now() + seconds * 1000;
  while (!(await condition())) {
    if (Date.now() > deadline) {
      throw new Error(`Timed out while waiting until ${description}.`);
    }
    await sleep(50);
  }
}

/** Runs a check and ends the process, which also closes the check's connections. */
function run(check) {
  // An event loop without work would otherwise end an unfinished check with the status 0.
  process.exitCode = 1;
  check().then(
    () => process.exit(0),
    (error) => {
      console.error(error);
      process.exit(1);
    },
  );
}

module.exports = { servers, urls, range, unique, until, run, sleep };
