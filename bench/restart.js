// Measures how quickly one of three members recovers, from the start of its process until /health
// reports healthy and until it accepts a write. It covers a follower and the leader, each after
// SIGTERM and after SIGKILL.
//
//   node bench/restart.js [--runs 5]
//
// If Debian's etcd-server is installed, it is measured after Corral.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { parseArgs } from 'node:util';

const { values } = parseArgs({ options: { runs: { type: 'string', default: '5' } } });
const corralEtcd = join(import.meta.dirname, '../node_modules/.bin/etcd');
const etcd = '/usr/bin/etcd';
const memberNumbers = [1, 2, 3];
/** @param {readonly number[]} list */
const median = (list) => [...list].sort((a, b) => a - b)[Math.floor(list.length / 2)] ?? NaN;
// NODE_EXTRA_CA_CERTS would slow down the start of every Node process.
delete process.env.NODE_EXTRA_CA_CERTS;
const putBody = JSON.stringify({ key: 'YQ==', value: 'YQ==' });

await measure('corral', corralEtcd, 1);
await measure('corral, --failover quick', corralEtcd, 2, ['--failover', 'quick']);
if (spawnSync(etcd, ['--version']).status === 0) await measure('etcd', etcd, 3);

/**
 * @param {string} label
 * @param {string} program
 * @param {number} network
 * @param {readonly string[]} extraFlags
 */
async function measure(label, program, network, extraFlags = []) {
  const dir = mkdtempSync(join(tmpdir(), 'corral-restart-'));
  /** @param {number} i */
  const clientUrl = (i) => `http://127.78.${network}.${i}:2379`;
  /** @param {number} i */
  const peerUrl = (i) => `http://127.78.${network}.${i}:2380`;
  const members = new Map();
  /** @param {number} i */
  const start = (i) => {
    const initialCluster = memberNumbers.map((other) => `m${other}=${peerUrl(other)}`).join(',');
    const args = [
      '--name',
      `m${i}`,
      '--data-dir',
      join(dir, `${i}`),
      '--initial-cluster',
      initialCluster,
      '--listen-client-urls',
      clientUrl(i),
      '--advertise-client-urls',
      clientUrl(i),
      '--listen-peer-urls',
      peerUrl(i),
      '--initial-advertise-peer-urls',
      peerUrl(i),
      ...extraFlags,
    ];
    members.set(i, spawn(program, args, { stdio: 'ignore' }));
  };
  /** @param {number} i @param {string} signal */
  const stop = async (i, signal) => {
    const member = members.get(i);
    const exited = once(member, 'exit');
    member.kill(signal);
    await exited;
  };
  /** @param {number} i */
  const isHealthy = async (i) => /"health":"?true/.test(await send(`${clientUrl(i)}/health`));
  /** @param {number} i */
  const acceptsWrite = async (i) =>
    (await send(`${clientUrl(i)}/v3/kv/put`, putBody)).includes('"revision"');
  /** @param {number} i */
  const isLeader = async (i) => {
    const { leader, header } = JSON.parse(
      (await send(`${clientUrl(i)}/v3/maintenance/status`, '{}')) || '{}',
    );
    return leader !== undefined && leader === header.member_id;
  };
  const waitForLeader = async () => {
    for (;;) for (const i of memberNumbers) if (await isLeader(i)) return i;
  };
  try {
    memberNumbers.forEach(start);
    await Promise.all(memberNumbers.map((i) => timeUntil(() => isHealthy(i))));
    for (const role of ['follower', 'leader']) {
      for (const signal of ['SIGTERM', 'SIGKILL']) {
        /** @type {[number, number][]} */
        const times = [];
        for (let run = 0; run < Number(values.runs); run += 1) {
          const leader = await waitForLeader();
          const i =
            role === 'leader' ? leader : (memberNumbers.find((other) => other !== leader) ?? 0);
          await stop(i, signal);
          start(i);
          times.push(
            await Promise.all([timeUntil(() => isHealthy(i)), timeUntil(() => acceptsWrite(i))]),
          );
        }
        const health = median(times.map(([healthMs]) => healthMs));
        const write = median(times.map(([, writeMs]) => writeMs));
        const summary = `healthy after ${health.toFixed(0)} ms, writes after ${write.toFixed(0)} ms`;
        console.log(`${label}, ${role} after ${signal}: ${summary} (medians of ${times.length})`);
      }
    }
  } finally {
    await Promise.all([...members.keys()].map((i) => stop(i, 'SIGKILL')));
    rmSync(dir, { recursive: true, force: true });
  }
}

/**
 * Returns the milliseconds until `condition` is true.
 *
 * @param {() => Promise<boolean>} condition
 */
async function timeUntil(condition) {
  const startMs = performance.now();
  while (!(await condition())) await setTimeout(5);
  return performance.now() - startMs;
}

/**
 * Returns the response body, or '' if the request fails.
 *
 * @param {string} url
 * @param {string} [body]
 * @returns {Promise<string>}
 */
function send(url, body) {
  return new Promise((resolve) => {
    const httpRequest = request(
      url,
      { method: body === undefined ? 'GET' : 'POST' },
      (response) => {
        let text = '';
        response.on('data', (chunk) => (text += chunk));
        response.on('end', () => resolve(text));
        response.on('error', () => resolve(''));
      },
    );
    httpRequest.on('error', () => resolve(''));
    httpRequest.end(body);
  });
}
