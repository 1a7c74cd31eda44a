// Records the README's terminal session: runs its commands in a pseudo-terminal, and writes the
// output to docs/recording.svg. Needs script(1) from util-linux. Run `npm run build` first.
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Screen, svgOf } from './terminal-svg.js';

/** @typedef {import('./terminal-svg.js').Frame} Frame */

const commands = [
  'corral up',
  'corral fault kill leader',
  'corral etcdctl put hello world',
  'corral fault heal --all',
];
const [columns, height] = [92, 26];
/**
 * The simulated time for each keystroke and for reading a command's output, and the minimum time
 * between frames. The commands themselves play back in real time.
 */
const [keyMs, readMs, frameMs] = [25, 2_000, 100];

const root = join(import.meta.dirname, '..');
const home = mkdtempSync(join(tmpdir(), 'corral-recording-'));
const screen = new Screen(height);
/** @type {Frame[]} */
const frames = [];
let now = 0;

/** @param {string} output */
function show(output) {
  screen.write(output);
  const frame = { atMs: Math.round(now), rows: screen.rows() };
  // Merge output that arrives within `frameMs` of the last frame into that frame.
  if (now - (frames.at(-1)?.atMs ?? -frameMs) < frameMs) {
    frames.push({ ...frame, atMs: frames.pop()?.atMs ?? 0 });
  } else frames.push(frame);
}

/**
 * @param {string} command
 * @returns {Promise<number>} the command's exit code
 */
function run(command) {
  const words = ['-qefc', `stty cols ${columns} rows ${height}; ${command}`, '/dev/null'];
  const { CI: _, NO_COLOR: __, ...environment } = process.env;
  const own = {
    CORRAL_HOME: home,
    PATH: `${environment['PATH']}:${join(root, 'node_modules/.bin')}`,
    CORRAL_RUNTIME: 'process',
    TERM: 'xterm',
    LC_ALL: 'C.UTF-8',
  };
  const child = spawn('script', words, {
    cwd: root,
    env: { ...environment, ...own },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const begun = performance.now();
  const before = now;
  child.stdout.setEncoding('utf8').on('data', (/** @type {string} */ output) => {
    now = before + performance.now() - begun;
    show(output);
  });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => resolve(code ?? 1));
  });
}

try {
  for (const command of commands) {
    show('$ ');
    for (const key of command) {
      now += keyMs;
      show(key);
    }
    now += keyMs;
    show('\n\r');
    const code = await run(command);
    if (code !== 0) throw new Error(`"${command}" exited with ${code}`);
    now += readMs;
  }
  const options = { title: commands.join(', '), columns, height, endMs: Math.round(now) };
  writeFileSync(join(root, 'docs/recording.svg'), svgOf(frames, options));
} finally {
  // This command does not appear in the recording, because the SVG file is already written.
  await run('corral down --all --yes');
  rmSync(home, { recursive: true, force: true });
}
