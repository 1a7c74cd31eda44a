// Fuzzes the cloud-config parser with random mutations of the files in examples/. The parser must
// not throw, hang, or report a position outside the input. Run `npm run build` first.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Worker, isMainThread, workerData } from 'node:worker_threads';
import {
  CloudinitError,
  checkUserData,
  parseUserData,
  planCloudConfig,
  formatFindingWithExcerpt,
} from '@corral/cloudinit';
import { seededPrng } from '@corral/kit';

const usage = `usage: node tools/testing/fuzz-cloudinit.js [--seconds 60] [--seed N]

Fuzzes the cloud-config parser with random mutations of the files in examples/. Run "npm run build" first.
Prints the seed. If an input fails, prints the smallest version of it that still fails, and exits with 1.
`;
const slowInputMs = 3_000;
const hangTimeoutMs = 20_000;

const exampleDirs = ['article', 'recipes'].map((name) =>
  join(import.meta.dirname, '../../examples', name),
);
const examples = exampleDirs.flatMap((dir) =>
  readdirSync(dir).map((name) => readFileSync(join(dir, name), 'utf8')),
);
const fragments = [
  '\n',
  '\r',
  '\r\n',
  ' ',
  '  ',
  '\t',
  ':',
  ': ',
  '- ',
  '? ',
  '[',
  ']',
  '{',
  '}',
  ',',
  '"',
  "'",
  '#',
  ' #',
  '|',
  '>',
  '|+\n',
  '&a ',
  '*a',
  '<<: *a',
  '!!binary ',
  '!!int ',
  '---\n',
  '...\n',
  '%YAML 1.1\n',
  '```\n',
  '\u00a0',
  '\u200b',
  '\u201c',
  '\u2013',
  '\u2028',
  '\uff1a',
  '\ufeff',
  '\0',
  '\u0085',
  '\ud834',
  '𝄞',
  '\\',
  '~',
  '0644',
  'coreos:',
  'users:\n',
  'write_files:\n',
  'encoding: gzip\n',
  'encoding: base64\n',
  '$private_ipv4',
  '{{ x }}',
];

/**
 * Generates fuzz input number `index`. The same `seed` and `index` always give the same text.
 *
 * @param {number} seed
 * @param {number} index
 */
function generateInput(seed, index) {
  const prng = seededPrng(seed).fork(String(index));
  /** @template T @param {readonly T[]} list @returns {T} */
  const pick = (list) => /** @type {T} */ (list[prng.below(list.length)]);
  let text = pick(examples);
  const headerEnd = text.indexOf('\n') + 1;
  for (let changes = 1 + prng.below(6); changes > 0; changes -= 1) {
    // Usually keep the header line intact, because the parser reads nothing else without it.
    const minOffset = prng.below(8) === 0 ? 0 : headerEnd;
    const offset = minOffset + prng.below(Math.max(1, text.length - minOffset + 1));
    const length = prng.below(pick([1, 4, 40, 400]));
    const excerpt = text.slice(offset, offset + length);
    const insertion = pick([
      pick(fragments),
      pick(fragments).repeat(prng.below(200)),
      excerpt.repeat(prng.below(30)),
      '',
    ]);
    text =
      text.slice(0, offset) + insertion + text.slice(offset + (prng.below(2) === 0 ? 0 : length));
  }
  return text;
}

/**
 * Runs the parser on `text` and describes what went wrong. Returns undefined if nothing did.
 *
 * @param {string} text
 * @returns {string | undefined}
 */
function findProblem(text) {
  const startMs = performance.now();
  try {
    const lines = text.split(/\r+\n|[\r\n]/);
    const data = parseUserData(text);
    for (const finding of checkUserData(text).findings) {
      const width = lines[finding.line - 1]?.length ?? -1;
      if (finding.line < 1 || finding.column < 1 || finding.column > width + 2) {
        return `"${finding.message}" is reported at ${finding.line}:${finding.column}, which is outside the input`;
      }
      formatFindingWithExcerpt(finding, text, 'a.yaml');
    }
    if (data.kind === 'cloud-config') {
      const addresses = { privateIpv4: '10.0.0.1' };
      planCloudConfig(data.config, addresses, {
        onFailure: (failure) => {
          if (!(failure instanceof CloudinitError)) throw failure;
        },
      });
      const crlfData = parseUserData(text.replace(/\r+\n|[\r\n]/g, '\r\n'));
      const config = crlfData.kind === 'cloud-config' ? crlfData.config : undefined;
      if (JSON.stringify(config) !== JSON.stringify(data.config)) {
        return 'CRLF line endings change the parsed config';
      }
    }
  } catch (error) {
    return error instanceof Error ? (error.stack ?? error.message) : String(error);
  }
  const elapsedMs = performance.now() - startMs;
  return elapsedMs > slowInputMs ? `parsing took ${Math.round(elapsedMs)} ms` : undefined;
}

/**
 * Minimizes a failing input by removing chunks for as long as it still fails.
 *
 * @param {string} text
 */
function shrink(text) {
  for (let size = text.length >> 1; size > 0; size >>= 1) {
    for (let offset = 0; offset < text.length;) {
      const shorter = text.slice(0, offset) + text.slice(offset + size);
      if (findProblem(shorter) === undefined) offset += size;
      else text = shorter;
    }
  }
  return text;
}

/** @param {string} text */
function report(text) {
  process.stdout.write(`${findProblem(text)}\n${JSON.stringify(text)}\n`);
}

function runWorker() {
  const { seed, endsAt, shared } = workerData;
  const progress = new Int32Array(shared);
  while (Date.now() < endsAt) {
    const text = generateInput(seed, progress[0] ?? 0);
    if (findProblem(text) !== undefined) {
      report(shrink(text));
      process.exitCode = 1;
      return;
    }
    Atomics.add(progress, 0, 1);
  }
}

function main() {
  const { values } = parseArgs({
    options: {
      seconds: { type: 'string', default: '60' },
      seed: { type: 'string', default: String(Date.now() % 1_000_000_000) },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return;
  }
  const seed = Number(values.seed);
  process.stdout.write(`--seed ${seed}\n`);
  const shared = new SharedArrayBuffer(4);
  const progress = new Int32Array(shared);
  const endsAt = Date.now() + Number(values.seconds) * 1_000;
  const worker = new Worker(new URL(import.meta.url), { workerData: { seed, endsAt, shared } });
  let lastProgress = { index: -1, timeMs: Date.now() };
  const watchdog = setInterval(() => {
    const index = progress[0] ?? 0;
    if (index !== lastProgress.index) lastProgress = { index, timeMs: Date.now() };
    else if (Date.now() - lastProgress.timeMs > hangTimeoutMs) {
      process.stdout.write(
        `the parser hangs on this input:\n${JSON.stringify(generateInput(seed, index))}\n`,
      );
      process.exit(1);
    }
  }, 500);
  worker.on('exit', (code) => {
    clearInterval(watchdog);
    process.stdout.write(`${progress[0]} inputs tested\n`);
    if (code !== 0) process.exitCode = 1;
  });
}

if (isMainThread) main();
else runWorker();
