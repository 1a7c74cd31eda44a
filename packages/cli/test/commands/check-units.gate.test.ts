// Tests `corral check run --client` on a service with two units, one of which needs a manual step after a crash.
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const home = createTempHome(afterAll);

const server = `const fs = require('node:fs');
fs.mkdirSync('/var/lib/db.lock');
require('node:http').createServer(({ url }, response) => {
  fs.appendFileSync('/var/lib/ids', url === '/' ? '' : url);
  response.end(JSON.stringify(fs.readFileSync('/var/lib/ids', 'utf8').split('/').slice(1)));
}).listen(8000, process.argv[2]);`;

const client = `import { createInterface } from 'node:readline';
for await (const line of createInterface(process.stdin)) {
  const { id, value = '', addresses } = JSON.parse(line);
  const response = await fetch('http://' + addresses.w1[8000] + '/' + value)
    .then((response) => response.json())
    .then((value) => ({ type: 'ok', value }), () => ({ type: 'unknown' }));
  console.log(JSON.stringify({ id, ...response }));
}`;

const units = Object.entries({
  'db.service': 'node /opt/db.cjs $private_ipv4',
  'sidecar.service': 'sleep 1000',
}).map(([name, command]) => ({
  name,
  command: 'start',
  content: `[Service]\nExecStart=/usr/bin/env ${command}\n`,
}));
const cloudConfig = { write_files: [{ path: '/opt/db.cjs', content: server }], coreos: { units } };
const faults = [{ kind: 'kill-unit', nodes: ['w1'], atMs: 0 }];

it(
  'passes after the recovery command, names the exits, and saves all logs',
  { timeout: 300_000 },
  async () => {
    const files = {
      'client.mjs': client,
      'worker.yaml': `#cloud-config\n${JSON.stringify(cloudConfig)}`,
      'corral.yaml':
        'runtime: process\ncentral: 1\nworkers: 1\ncloud-config: { worker: worker.yaml }\npublish: [w1=8000]\n',
      'faults.json': JSON.stringify({ version: 1, rounds: [{ restMs: 2_000, holdMs: 0, faults }] }),
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(home, name), text);
    const command = 'corral exec w1 -- rmdir /var/lib/db.lock';
    const options =
      '--clients 1 --rate 50 --schedule faults.json --recovery-time 15s --keep-ports --out out -o json';

    const { code, stdout, stderr } = await runInProcess(
      [
        'check',
        'run',
        '--client',
        'node client.mjs',
        '--recovery-command',
        command,
        ...options.split(' '),
      ],
      { home, environment: { CORRAL_NAME: 'other' } },
    );

    expect(code, stdout + stderr).toBe(0);
    const verdict = JSON.parse(stdout) as Record<string, string>;
    expect(verdict['manualRecoveries']).toBe('in round 1 (kill-unit w1)');
    expect(verdict['unexpectedExits']).toMatch(
      /^db.service exited on w1 in round 1 [^;]*FAILURE[^;]*$/,
    );
    expect(verdict['repeat']).toContain(`--recovery-command '${command}'`);
    expect(verdict['repeat']).toContain('--keep-ports');
    expect(readdirSync(join(home, 'out/logs'))).toEqual([
      'w1.db.service.log',
      'w1.sidecar.service.log',
    ]);
    expect(readFileSync(join(home, 'out/logs/w1.db.service.log'), 'utf8')).toContain('EEXIST');
  },
);
