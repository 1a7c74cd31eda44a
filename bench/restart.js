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
const ours = join(import.meta.dirname, '../node_modules/.bin/etcd');
const etcd = '/usr/bin/etcd';
const numbers = [1, 2, 3];
const median = (list) => [...list].sort((a, b) => a - b)[Math.floor(list.length / 2)];
// NODE_EXTRA_CA_CERTS would slow down the start of every Node process.
delete process.env.NODE_EXTRA_CA_CERTS;
const put = JSON.stringify({ key: 'YQ==', value: 'YQ==' });

await measure('ours', ours, 1);
await measure('ours, --failover quick', ours, 2, ['--failover', 'quick']);
if (spawnSync(etcd, ['--version']).status === 0) await measure('etcd', etcd, 3);

async function measure(what, program, network, more = []) {
  const folder = mkdtempSync(join(tmpdir(), 'corral-restart-'));
  const client = (i) => `http://127.78.${network}.${i}:2379`;
  const peer = (i) => `http://127.78.${network}.${i}:2380`;
  const members = new Map();
  const start = (i) => {
    const all = numbers.map((one) => `m${one}=${peer(one)}`).join(',');
    const words = [
      '--name',
      `m${i}`,
      '--data-dir',
      join(folder, `${i}`),
      '--initial-cluster',
      all,
      '--listen-client-urls',
      client(i),
      '--advertise-client-urls',
      client(i),
      '--listen-peer-urls',
      peer(i),
      '--initial-advertise-peer-urls',
      peer(i),
      ...more,
    ];
    members.set(i, spawn(program, words, { stdio: 'ignore' }));
  };
  const end = async (i, signal) => {
    const member = members.get(i);
    const ended = once(member, 'exit');
    member.kill(signal);
    await ended;
  };
  const isHealthy = async (i) => /"health":"?true/.test(await ask(`${client(i)}/health`));
  const takes = async (i) => (await ask(`${client(i)}/v3/kv/put`, put)).includes('"revision"');
  const leads = async (i) => {
    const { leader, header } = JSON.parse(
      (await ask(`${client(i)}/v3/maintenance/status`, '{}')) || '{}',
    );
    return leader !== undefined && leader === header.member_id;
  };
  const leaderNow = async () => {
    for (;;) for (const i of numbers) if (await leads(i)) return i;
  };
  try {
    numbers.forEach(start);
    await Promise.all(numbers.map((i) => until(() => isHealthy(i))));
    for (const role of ['follower', 'leader']) {
      for (const signal of ['SIGTERM', 'SIGKILL']) {
        const times = [];
        for (let run = 0; run < Number(values.runs); run += 1) {
          const leader = await leaderNow();
          const i = role === 'leader' ? leader : numbers.find((one) => one !== leader);
          await end(i, signal);
          start(i);
          times.push(await Promise.all([until(() => isHealthy(i)), until(() => takes(i))]));
        }
        const [health, write] = [0, 1].map((one) => median(times.map((time) => time[one])));
        const figures = `healthy after ${health.toFixed(0)} ms, writes after ${write.toFixed(0)} ms`;
        console.log(`${what}, ${role} after ${signal}: ${figures} (medians of ${times.length})`);
      }
    }
  } finally {
    await Promise.all([...members.keys()].map((i) => end(i, 'SIGKILL')));
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Returns the milliseconds until `condition` is true. */
async function until(isSo) {
  const begun = performance.now();
  while (!(await isSo())) await setTimeout(5);
  return performance.now() - begun;
}

/** Returns the response body, or '' if the request fails. */
function ask(url, body) {
  return new Promise((resolve) => {
    const asked = request(url, { method: body === undefined ? 'GET' : 'POST' }, (answer) => {
      let text = '';
      answer.on('data', (piece) => (text += piece));
      answer.on('end', () => resolve(text));
      answer.on('error', () => resolve(''));
    });
    asked.on('error', () => resolve(''));
    asked.end(body);
  });
}
