// Measures how long one etcdctl command takes from start to exit, next to `node -e 0`.
//
//   node bench/etcdctl.js [--runs 101] [--etcdctl /usr/bin/etcdctl]
//
// Run `npm run package` first. If etcd's own etcdctl is installed, it is measured too. All commands
// take turns against the same member, so that a change in the machine's load affects them equally.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';

/**
 * @typedef {object} Command
 * @property {string} label
 * @property {readonly [string, ...string[]]} argv
 * @property {Readonly<Record<string, string>>} [variables]
 */

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '101' },
    etcdctl: { type: 'string', default: '/usr/bin/etcdctl' },
  },
});
const runs = Number(values.runs);
if (!Number.isInteger(runs) || runs < 1) throw new Error('--runs must be a positive integer');
const binDir = join(import.meta.dirname, '../dist/bin');
const [clientUrl = '', peerUrl = ''] = (await freePorts(2)).map(
  (port) => `http://127.0.0.1:${port}`,
);
// Pass no other variables. NODE_EXTRA_CA_CERTS, for one, adds 40 ms to the start of Node, which
// would flatter the ratios.
const environment = { PATH: process.env['PATH'] ?? '', ETCDCTL_ENDPOINTS: clientUrl };

/** @type {Command} */
const baseline = { label: 'node -e 0', argv: ['node', '-e', '0'] };
const requestScript = `require('http').get('${clientUrl}/version', (r) => r.pipe(process.stdout))`;
/** @type {readonly Command[]} */
const commands = [
  baseline,
  // The lower bound for a client that uses Node's HTTP module.
  { label: 'node, one HTTP request', argv: ['node', '-e', requestScript] },
  ...listCommands("Corral's", join(binDir, 'etcdctl')),
  ...(existsSync(values.etcdctl) ? listCommands("etcd's", values.etcdctl) : []),
];

const dataDir = mkdtempSync(join(tmpdir(), 'corral-etcdctl-bench-'));
const member = startMember();
const memberExit = once(member, 'exit');
try {
  await poll(isMemberHealthy, { clock: systemClock, what: 'a healthy member', timeoutMs: 30_000 });
  // The first round creates the keys and fills the page cache.
  for (const command of commands) measureMs(command);
  const rounds = Array.from({ length: runs }, () => commands.map(measureMs));
  printResults(commands.map((_, i) => rounds.map((round) => round[i] ?? NaN)));
} finally {
  member.kill('SIGKILL');
  await memberExit;
  rmSync(dataDir, { recursive: true, force: true });
}

/** @param {string} owner @param {string} program @returns {Command[]} */
function listCommands(owner, program) {
  return /** @type {const} */ ([
    ['3', 'put a b'],
    ['3', 'get a'],
    ['2', 'set a b'],
    ['2', 'get a'],
  ]).map(([api, line]) => ({
    label: `${owner} etcdctl, v${api} ${line.split(' ')[0]}`,
    argv: [program, ...line.split(' ')],
    variables: { ETCDCTL_API: api },
  }));
}

function startMember() {
  const args = [
    '--enable-v2',
    `--data-dir=${dataDir}`,
    `--listen-client-urls=${clientUrl}`,
    `--advertise-client-urls=${clientUrl}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
    `--initial-cluster=default=${peerUrl}`,
  ];
  return spawn(join(binDir, 'etcd'), args, { stdio: 'ignore', env: environment });
}

/** Resolves to undefined until the member is healthy, which makes `poll` try again. */
async function isMemberHealthy() {
  const response = await fetch(`${clientUrl}/health`).catch(() => undefined);
  return response?.ok === true ? true : undefined;
}

/** @param {Command} command */
function measureMs({ label, argv: [program, ...args], variables }) {
  const startMs = performance.now();
  const { status, stderr } = spawnSync(program, args, { env: { ...environment, ...variables } });
  const durationMs = performance.now() - startMs;
  if (status !== 0) throw new Error(`${label} exited with ${status}: ${String(stderr)}`);
  return durationMs;
}

/** @param {readonly (readonly number[])[]} samplesByCommand */
function printResults(samplesByCommand) {
  const baselineMs = median(samplesByCommand[commands.indexOf(baseline)] ?? []);
  console.log(`Node ${process.version}, ${runs} runs of each command`);
  console.log(`${''.padEnd(26)}   median   fastest   median / ${baseline.label}`);
  for (const [i, samples] of samplesByCommand.entries()) {
    const times = [median(samples), Math.min(...samples)].map((ms) =>
      `${ms.toFixed(1)} ms`.padStart(9),
    );
    const ratio = (median(samples) / baselineMs).toFixed(2);
    console.log(`${commands[i]?.label.padEnd(26)}${times.join(' ')}   ${ratio}`);
  }
}

/** @param {readonly number[]} samples */
function median(samples) {
  return samples.toSorted((a, b) => a - b)[Math.floor(samples.length / 2)] ?? NaN;
}
