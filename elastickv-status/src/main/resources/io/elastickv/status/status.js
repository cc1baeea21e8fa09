
// Requests the status of the cluster once per second and displays it.

const POLL_MILLIS = 1000;
const REQUEST_TIMEOUT_MILLIS = 10000;
const MIN_AXIS_MILLIS = 30000;
// A result of this age is marked as out of date, even if its query has not failed yet.
const STALE_MILLIS = 20000;
// Rates of this age are no longer presented as the current load.
const CURRENT_MILLIS = 3000;
const DATA_PATH = location.origin + location.pathname.replace(/\/+$/, '') + '/data';

let latest = null;
let samples = [];
let frozen = false;
let lastVisible = performance.now();

const clockTime = millis => new Date(millis).toLocaleTimeString('en-GB');
const dateAndTime = millis => new Date(millis).toDateString() === new Date(latest.now).toDateString()
  ? clockTime(millis) : new Date(millis).toLocaleString('sv-SE');
const badge = (text, color) => element('span', 'badge ' + color, text);
const sum = values => values.reduce((total, value) => total + value, 0);
const rate = load => load ? load.reads + load.writes : 0;
const indexBy = (rows, key) => new Map((rows ?? []).map(row => [row[key], row]));
const duration = millis => millis >= 1000 ? (millis / 1000).toFixed(1) + ' s' : Number(millis.toPrecision(2)) + ' ms';

/** Shows a name or a key. Control characters and invisible formatting characters are written as escapes. */
const code = text => element('code', '', text.replace(/[\p{Cc}\p{Cf}]/gu, character => {
  const hex = character.codePointAt(0).toString(16);
  return hex.length <= 2 ? '\\x' + hex.padStart(2, '0') : '\\u{' + hex + '}';
}));

function bytes(value) {
  const power = clamp(Math.floor(Math.log2(value) / 10), 0, 4);
  return power ? (value / 1024 ** power).toFixed(1) + ' ' + 'KMGT'[power - 1] + 'iB' : value + ' B';
}

function bar(fraction, color = '') {
  const filled = element('i');
  filled.style.width = clamp(fraction, 0, 1) * 100 + '%';
  return element('span', 'bar ' + color, filled);
}

function showNotice(id, text) {
  byId(id).hidden = !text;
  byId(id).textContent = text;
}

/** Explains why a section's data is missing or out of date. */
function showSectionNotice(name, subject) {
  const { error, asOf } = latest[name];
  const age = asOf === undefined ? '' : `\nThe latest data is from ${dateAndTime(asOf)}.`;
  const waiting = latest.now - asOf > STALE_MILLIS ? 'Waiting for the cluster to answer.' + age : '';
  showNotice(name + '-notice', error ? `Could not read ${subject}: ${error}${age}` : waiting);
}

function showHealth(text, color) {
  byId('health').textContent = text;
  byId('health').className = 'badge ' + color;
}

function showSummary({ nodes, shards, error, health = 'UNAVAILABLE', problems = [error] }, loads) {
  const members = nodes.filter(node => node.member);
  const up = members.filter(node => node.state === 'UP');
  const stopped = shards.filter(shard => shard.state !== 'SERVING');
  showNotice('problems', problems.join('\n'));
  showHealth(words(health), { HEALTHY: 'good', DEGRADED: 'warn' }[health] ?? 'bad');

  const current = loads.shards;
  const hottest = current?.filter(shard => rate(shard) >= 1).sort((a, b) => rate(b) - rate(a))[0];
  const tile = (label, value) => element('div', 'tile', label, element('b', '', value ?? '\u2013'));
  const { readMedian, readTail, writeMedian, writeTail } = latest.statistics;
  const latency = (label, median, tail) => median === undefined || tail === undefined ? tile(label)
    : element('div', 'tile', label, element('b', '', duration(median)), `p99: ${duration(tail)}`);
  byId('tiles').replaceChildren(
    tile('Nodes up', `${up.length} of ${members.length}`),
    tile('Shards serving', `${shards.length - stopped.length} of ${shards.length}`),
    tile('Ops/s (last 3 s)', current && count(sum(current.map(rate)))),
    tile('Hottest shard', hottest && `${hottest.id} (${Math.round(100 * rate(hottest) / sum(current.map(rate)))} %)`),
    tile('Entries', current && count(sum(current.map(shard => shard.entries)))),
    latency('Median read', readMedian, readTail),
    latency('Median write', writeMedian, writeTail));
}

function showTraffic(operations) {
  const to = latest.traffic.error || !samples.length ? latest.now : samples.at(-1).to;
  const from = clamp(samples[0]?.from ?? to, to - latest.historyMillis, to - MIN_AXIS_MILLIS);
  const axis = { from, to, origin: 0, label: clockTime };
  const points = samples.map(sample => ({ from: sample.from, to: sample.to, value: sum(sample.bands) }));
  showNotice('hot-spots', latest.now - latest.plan.asOf <= STALE_MILLIS ? latest.plan.hotSpots.join('\n') : '');
  drawHeatMap(byId('heat'), axis, samples, operations);
  drawLines(byId('total'), axis, 'Total ops/s', [{ color: themeColor('accent'), points }], 56);
}

function memoryUse(node) {
  if (node.limit === undefined) return bytes(node.used) + ', no limit';
  const color = node.full ? 'bad' : node.used > .8 * node.limit ? 'warn' : '';
  return [bar(node.used / node.limit, color), `${bytes(node.used)} of ${bytes(node.limit)} `,
    node.full ? badge('full', 'bad') : ''];
}

function showNodes({ nodes, shards }, loads, memory) {
  const loadOf = indexBy(loads.nodes, 'name'), memoryOf = indexBy(memory.rows, 'name');
  const ofLoad = format => node => loadOf.has(node.name) ? format(loadOf.get(node.name)) : '';
  const ofMemory = format => node => memoryOf.has(node.name) ? format(memoryOf.get(node.name)) : '';
  const stateColor = node => ({ ACTIVE: 'good', STORAGELESS: 'dim' })[node.lifecycle] ?? 'warn';
  const busiest = Math.max(1, ...[...loadOf.values()].map(rate));
  fillTable(byId('nodes'), [
    ['Node', node => [code(node.name), element('span', 'dim', node.zone && ` in ${node.zone}`)]],
    ['State', node => node.state === 'UP' ? badge(words(node.lifecycle), stateColor(node)) : badge('down', 'bad')],
    ['Address', node => node.address],
    ['Machine', node => node.machine, 'text'],
    ['Leads', node => shards.filter(shard => shard.leader === node.name).length, 'number'],
    ['Replicas', node => shards.filter(shard => shard.replicas.includes(node.name)).length, 'number'],
    ['Operations/s', ofLoad(load => [bar(rate(load) / busiest), count(rate(load))])],
    ['Memory used', ofMemory(memoryUse)],
    ['Data', ofMemory(node => bytes(node.stored) + (node.offHeap ? ' off-heap' : ' on heap')), 'number'],
    ['Free disk', ofLoad(load => load.freeDiskBytes === undefined ? '' : bytes(load.freeDiskBytes)), 'number'],
  ], nodes, 'No nodes are known.');
  const accounts = Object.entries(latest.statistics.heap ?? {}).map(([name, size]) => `${name} ${bytes(size)}`);
  byId('heap').textContent = accounts.length ? `Heap of ${latest.node}: ${accounts.join(', ')}.` : '';
}

function showMeetingPlace({ meetingPlace, writesWait, error }) {
  const { shippingLag } = latest.statistics;
  byId('meeting-place').replaceChildren(...(!meetingPlace ? [error ? 'Unknown.' : 'None.'] : [
    code(meetingPlace),
    writesWait ? '. Writes wait for the meeting place.' : '. Writes do not wait for the meeting place.',
    shippingLag === undefined ? '' : ` It last had all writes ${duration(shippingLag)} ago.`,
  ]));
}

function showRisks({ id, machineLossRisk, zoneLossRisk }) {
  const line = (domain, risk) => element('p', '', `Loss of a ${domain}: `,
    risk ? badge('not safe', 'warn') : badge('safe', 'good'), ' ' + (risk ?? ''));
  byId('risks').replaceChildren(...(!id || latest.cluster.error ? [] : [
    line('machine', machineLossRisk),
    line('zone', zoneLossRisk),
  ]));
}

function showShards({ shards }, loads) {
  const loadOf = indexBy(loads.shards, 'id');
  const ofLoad = format => shard => loadOf.has(shard.id) ? format(loadOf.get(shard.id)) : '';
  const hottest = Math.max(1, ...[...loadOf.values()].map(rate));
  const hotKey = ({ key, share, slot, relieved }) => element('div', '', code(key),
    element('span', 'dim', ` ${Math.round(share * 100)} % of slot ${slot}${relieved ? ', relieved' : ''}`));
  fillTable(byId('shards'), [
    ['Shard', shard => shard.id],
    ['State', shard => badge(shard.leader && shard.state === 'NO_LEADER' ? 'not serving' : words(shard.state),
      shard.state === 'SERVING' ? 'good' : 'bad')],
    ['Slots', shard => shard.slots.map(range => range.join('-')).join(', ')],
    ['Leader', shard => shard.leader],
    ['Replicas', shard => shard.replicas.join(', '), 'text'],
    ['Operations/s', ofLoad(load => [bar(rate(load) / hottest), count(rate(load))])],
    ['Writes/s', ofLoad(load => count(load.writes)), 'number'],
    ['Entries', ofLoad(load => count(load.entries)), 'number'],
    ['Size', ofLoad(load => bytes(load.bytes)), 'number'],
    ['Hot keys', ofLoad(load => load.hotKeys.map(hotKey)), 'text'],
  ], shards, 'No shards are known.');
}

/** Shows the maps, collections or locks. The server sends only the first rows that match the filter. */
function showList(name, order, columns) {
  const { rows, total, matching, error } = latest[name];
  byId(name + '-count').textContent = !total ? '' : `${count(total)} in total`
    + (matching < total ? `, ${count(matching)} matching the filter` : '') + `, ${order}.`
    + (rows.length < matching ? ` The first ${rows.length} are shown; use the filter to find others.` : '');
  fillTable(byId(name), columns, rows ?? [], rows ? 'None.' : error ? 'Unknown.' : 'Loading...');
}

function showCollections() {
  const units = { queue: 'messages', topic: 'subscribers' };
  const messages = state => row => state in row ? count(row[state]) : '';
  showList('collections', 'largest first', [
    ['Name', row => code(row.name), 'text'],
    ['Kind', row => row.kind, 'text'],
    ['Size', row => count(row.size), 'number'],
    ['Unit', row => units[row.kind] ?? 'elements', 'text'],
    ['Ready', messages('ready'), 'number'],
    ['Delayed', messages('delayed'), 'number'],
    ['In flight', messages('inFlight'), 'number'],
    ['Dead letters', messages('dead'), 'number'],
  ]);
}

function showMapsAndLocks() {
  showList('maps', 'largest first', [
    ['Name', map => code(map.name), 'text'],
    ['Entries', map => count(map.entries), 'number'],
    ['Size', map => (map.estimated ? 'about ' : '') + bytes(map.bytes), 'number'],
  ]);
  const others = lock => lock.holderCount - lock.holders.length;
  showList('locks', 'most waiters first', [
    ['Name', lock => code(lock.name), 'text'],
    ['Holder', lock => [...lock.holders.map(holder => element('div', '', holder.node)),
      others(lock) ? `and ${count(others(lock))} more` : '']],
    ['Token', lock => lock.holders.map(holder => element('div', '', holder.token)), 'number'],
    ['Waiters', lock => count(lock.waiters), 'number'],
  ]);
}

function show() {
  if (!latest) return;
  const cluster = { nodes: [], shards: [], operations: [], ...latest.cluster };
  document.title = `Elastickv status: ${latest.node}`;
  byId('identity').textContent = (cluster.id ? `Cluster ${cluster.id.slice(0, 8)}, as` : 'As')
    + ` seen by ${latest.node} at ${clockTime(latest.now)}`;
  byId('automation').textContent = cluster.id
    ? `Automation: ${words(cluster.automation)}. Replication factor: ${cluster.replicationFactor}.` : '';
  const loads = latest.now - latest.loads.asOf <= CURRENT_MILLIS ? latest.loads : {};
  showSummary(cluster, loads);
  showTraffic(cluster.operations);
  showMapsAndLocks();
  showCollections();
  showNodes(cluster, loads, latest.memory);
  showRisks(cluster);
  showMeetingPlace(cluster);
  showShards(cluster, latest.loads);
  fillOperations(byId('operations'), cluster.operations, dateAndTime, 'No decisions have been made.');
  showSectionNotice('traffic', 'the traffic');
  showSectionNotice('loads', 'the load');
  showSectionNotice('memory', 'the memory use');
  showSectionNotice('maps', 'the maps');
  showSectionNotice('collections', 'the queues, sets and topics');
  showSectionNotice('locks', 'the locks');
}

async function request() {
  const query = `?after=${samples.at(-1)?.to ?? 0}&filter=${encodeURIComponent(byId('filter').value)}`;
  const options = { cache: 'no-store', signal: AbortSignal.timeout(REQUEST_TIMEOUT_MILLIS) };
  const response = await fetch(DATA_PATH + query, options);
  if (!response.ok) throw new Error('HTTP status ' + response.status);
  return response.json();
}

/** Appends new samples. After a restart or behind a load balancer, they can overlap the samples already received. */
function addSamples(received, oldest) {
  for (const sample of completeSamples(received)) {
    const end = samples.at(-1)?.to ?? 0;
    samples.push({ ...sample, from: Math.max(sample.from, end) });
  }
  samples = samples.filter(sample => sample.to > oldest);
}

async function update() {
  let status;
  try {
    status = await request();
  } catch (error) {
    document.body.classList.add('offline');
    showHealth('disconnected', 'bad');
    showNotice('problems', `The server of this page does not answer (${error.message}). The page keeps trying.`);
    return;
  }
  document.body.classList.remove('offline');
  latest = status;
  addSamples(status.traffic.samples ?? [], status.now - status.historyMillis);
  if (!frozen) show();
}

/** A hidden tab keeps sampling for the length of the history, and then stops, so that a forgotten tab costs nothing. */
async function poll() {
  const started = performance.now();
  if (!document.hidden) lastVisible = started;
  try {
    if (started - lastVisible < (latest?.historyMillis ?? Infinity)) await update();
  } finally {
    setTimeout(poll, Math.max(0, POLL_MILLIS - (performance.now() - started)));
  }
}

byId('freeze').onclick = () => {
  frozen = !frozen;
  byId('freeze').textContent = frozen ? 'Resume' : 'Freeze';
  byId('filter').disabled = frozen;
};
redrawOnChange(() => { if (!document.body.classList.contains('offline')) show(); });
poll();
