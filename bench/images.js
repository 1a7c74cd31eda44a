// Measures what `--load-image` adds to a boot, in this clone and in another built one. Each sample is the
// time of `corral up` with a unit on each worker that starts Docker and, with an image, runs a container.
// The variants run in turns. The image is the Debian root of the node image, with random data up to the size.
//
//   node bench/images.js DIRECTORY [--rounds 3] [--workers 3] [--megabytes 250]
//
// Requires a Docker daemon, and the node image of both clones. It removes the unused shared layers.
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

const { values, positionals } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    workers: { type: 'string', default: '3' },
    megabytes: { type: 'string', default: '250' },
  },
  allowPositionals: true,
});
if (positionals[0] === undefined) throw new Error('name the directory of another built clone');
const [thisTree, otherTree] = [join(import.meta.dirname, '..'), resolve(positionals[0])];
const dir = mkdtempSync(join(tmpdir(), 'corral-images-'));
const env = { ...process.env, CORRAL_HOME: join(dir, 'home') };
const image = `corral-bench/app:${process.pid}`;

/** @param {string} program @param {string[]} args */
const run = (program, ...args) =>
  execFileSync(program, args, { env, cwd: dir, encoding: 'utf8', stdio: 'pipe' }).trim();
/** @param {string} tree @param {string[]} args */
const corral = (tree, ...args) => run(join(tree, 'node_modules/.bin/corral'), ...args);

const variants = [
  { label: 'no image', tree: thisTree, hasImage: false },
  { label: 'an empty store', tree: thisTree, hasImage: true },
  { label: 'the layers in the store', tree: thisTree, hasImage: true },
  { label: 'the other clone', tree: otherTree, hasImage: true },
].map((variant) => ({ ...variant, seconds: /** @type {number[]} */ ([]) }));

try {
  buildImage();
  for (let round = 0; round < Number(values.rounds); round += 1) {
    for (const variant of variants) variant.seconds.push(timeBoot(variant));
    corral(thisTree, 'image', 'rm', 'layers');
  }
} finally {
  run('docker', 'rmi', '--force', image);
  rmSync(dir, { recursive: true, force: true });
}
for (const { label, seconds } of variants) {
  const ratio = median(seconds) / median(variants[0]?.seconds ?? []);
  const samples = seconds.map((sample) => sample.toFixed(1)).join(' ');
  console.log(
    `${label}: median ${median(seconds).toFixed(1)} s of ${samples}; ${ratio.toFixed(2)}x`,
  );
}

function buildImage() {
  /** @type {{ name: string, id: string, bytes: number }[]} */
  const images = JSON.parse(corral(thisTree, 'image', 'ls', '-o', 'json'));
  const root = images.filter(({ name }) => name === 'root').sort((a, b) => a.bytes - b.bytes)[0];
  const dataBytes = Number(values.megabytes) * 1e6 - (root?.bytes ?? Infinity);
  if (root === undefined || dataBytes < 0)
    throw new Error('no Debian root is small enough; run: corral image build cli');
  writeFileSync(join(dir, 'data'), randomBytes(dataBytes));
  writeFileSync(join(dir, 'Dockerfile'), `FROM ${root.id}\nCOPY data /\n`);
  run('docker', 'build', '--quiet', '--tag', image, '.');
}

/** @param {{ tree: string, hasImage: boolean }} variant */
function timeBoot({ tree, hasImage }) {
  const command = hasImage ? `run --rm --network none ${image} true` : 'version';
  const unit = `[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/usr/bin/docker ${command}\n`;
  const units = [{ name: 'app.service', command: 'start', content: unit }];
  writeFileSync(
    join(dir, 'worker.yaml'),
    `#cloud-config\n${JSON.stringify({ coreos: { units } })}\n`,
  );
  const flags = ['--central=1', `--workers=${values.workers}`, '--cloud-config=worker=worker.yaml'];
  if (hasImage) flags.push(`--load-image=worker=${image}`);
  try {
    const startedAt = performance.now();
    corral(tree, 'up', '--runtime=docker', ...flags);
    const seconds = (performance.now() - startedAt) / 1000;
    // This fails unless the boot has waited for the unit, and the unit has succeeded.
    corral(tree, 'exec', `w${values.workers}`, '--', 'systemctl', 'is-active', 'app.service');
    return seconds;
  } finally {
    corral(tree, 'down', '--if-exists');
  }
}

/** @param {readonly number[]} list */
function median(list) {
  return list.toSorted((a, b) => a - b)[Math.floor(list.length / 2)] ?? NaN;
}
