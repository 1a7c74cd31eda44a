// Measures how long coreos-cloudinit takes to validate a 64 KiB file, and one that is ten times as
// large.
//
//   node bench/cloudinit.js [--runs 11]
//
// The times include process startup. The findings are written to a file, as they would be in a
// script.
import { spawnSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

const { values } = parseArgs({ options: { runs: { type: 'string', default: '11' } } });
const runs = Number(values.runs);
const program = join(import.meta.dirname, '../packages/cloudinit/bin/coreos-cloudinit.js');
// NODE_EXTRA_CA_CERTS would add 40 ms to the start of every Node process.
const { NODE_EXTRA_CA_CERTS: _, ...environment } = process.env;
const sizeKib = 64;
/** @param {readonly number[]} list */
const median = (list) => [...list].sort((a, b) => a - b)[Math.floor(list.length / 2)] ?? NaN;

const key = `ssh-ed25519 ${Buffer.concat([Buffer.from('\0\0\0\x0bssh-ed25519\0\0\0 '), Buffer.alloc(32, 7)]).toString('base64')}`;
/** @param {number} i */
const unit = (i) =>
  `    - name: web-${i}.service\n      command: start\n      content: |\n` +
  `        [Unit]\n        Description=Web ${i}\n        After=docker.service\n\n` +
  `        [Service]\n        ExecStart=/usr/bin/docker run --rm --name web-${i} nginx\n`;
/** @param {number} i */
const file = (i) =>
  `  - path: /etc/app/${i}.conf\n    permissions: '0644'\n    content: |\n      port = ${i}\n      name = app\n`;
/** @param {number} i */
const user = (i) =>
  `  - name: user${i}\n    groups:\n      - sudo\n    ssh-authorized-keys:\n      - ${key}\n`;
/** @type {(head: string, item: (i: number) => string) => (bytes: number) => string} */
const repeatItems = (head, item) => (bytes) => {
  let text = head;
  for (let i = 0; text.length < bytes; i += 1) text += item(i);
  return text;
};

/**
 * Generators that each produce a cloud-config of about the given number of bytes.
 *
 * @type {Record<string, (bytes: number) => string>}
 */
const generators = {
  units: repeatItems('coreos:\n  units:\n', unit),
  'files and users': (bytes) =>
    repeatItems('write_files:\n', file)(bytes / 2) + repeatItems('users:\n', user)(bytes / 2),
  findings: repeatItems(
    'coreos:\n  units:\n',
    (i) => `    - nam: web-${i}\n      comand: start\n      enable: maybe\n`,
  ),
  'long lines': repeatItems(
    'write_files:\n',
    (i) => `  - path: /etc/${i}\n    content: "${'word '.repeat(4_000)}"\n`,
  ),
};

const dir = mkdtempSync(join(tmpdir(), 'corral-cloudinit-'));
try {
  const emptyNodeMs = [];
  for (let run = 0; run < runs; run += 1) emptyNodeMs.push(timeNode(['-e', '0']));
  console.log(`node alone: median ${median(emptyNodeMs).toFixed(0)} ms of ${runs}`);
  for (const [name, generate] of Object.entries(generators)) {
    for (const report of ['reference', 'pretty']) {
      const [small = [], large = []] = [1, 10].map((factor) => {
        const path = join(dir, `${factor}.yaml`);
        writeFileSync(path, `#cloud-config\n${generate(factor * sizeKib * 1024)}`);
        return [program, '-validate', `-report=${report}`, `-from-file=${path}`];
      });
      /** @type {Record<'small' | 'large', number[]>} */
      const durationsMs = { small: [], large: [] };
      for (let run = 0; run < runs; run += 1) {
        durationsMs.small.push(timeNode(small));
        durationsMs.large.push(timeNode(large));
      }
      const [smallMs, largeMs] = [median(durationsMs.small), median(durationsMs.large)];
      console.log(
        `${name}, ${report}: ${sizeKib} KiB ${smallMs.toFixed(0)} ms, ` +
          `${sizeKib * 10} KiB ${largeMs.toFixed(0)} ms, ratio ${(largeMs / smallMs).toFixed(1)}`,
      );
    }
  }
} finally {
  rmSync(dir, { recursive: true, force: true });
}

/** @param {readonly string[]} args */
function timeNode(args) {
  const output = openSync(join(dir, 'output'), 'w');
  const startMs = performance.now();
  const { status } = spawnSync(process.execPath, args, {
    env: environment,
    stdio: ['ignore', output, output],
  });
  const durationMs = performance.now() - startMs;
  closeSync(output);
  if (status !== 0 && status !== 1) throw new Error(`${args.join(' ')} exited with ${status}`);
  return durationMs;
}
