// Records the README's terminal session: runs its commands in a pseudo-terminal, and writes the
// output to docs/recording.svg. Needs script(1) from util-linux. Run `npm run build` first.
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Screen, renderSvg } from './terminal-svg.js';

/** @typedef {import('./terminal-svg.js').Frame} Frame */

const commands = [
  'corral up',
  'corral fault kill leader',
  'corral etcdctl put hello world',
  'corral fault heal --all',
];
const [columns, height] = [92, 26];
/**
 * Playback timing: the delay per keystroke, the pause after each command for reading its output,
 * and the minimum time between frames. Command output plays back in real time.
 */
const [keystrokeMs, readingPauseMs, frameMs] = [25, 2_000, 100];

const root = join(import.meta.dirname, '../..');
const home = mkdtempSync(join(tmpdir(), 'corral-recording-'));
const screen = new Screen(height);
/** @type {Frame[]} */
const frames = [];
let nowMs = 0;

/** @param {string} output */
function recordOutput(output) {
  screen.write(output);
  const frame = { atMs: Math.round(nowMs), rows: screen.rows() };
  // Merge output that arrives within `frameMs` of the last frame into that frame.
  if (nowMs - (frames.at(-1)?.atMs ?? -frameMs) < frameMs) {
    frames.push({ ...frame, atMs: frames.pop()?.atMs ?? 0 });
  } else frames.push(frame);
}

/**
 * @param {string} command
 * @returns {Promise<number>} the command's exit code
 */
function run(command) {
  const args = ['-qefc', `stty cols ${columns} rows ${height}; ${command}`, '/dev/null'];
  const { CI: _, NO_COLOR: __, ...environment } = process.env;
  const envOverrides = {
    CORRAL_HOME: home,
    PATH: `${environment['PATH']}:${join(root, 'node_modules/.bin')}`,
    CORRAL_RUNTIME: 'process',
    TERM: 'xterm',
    LC_ALL: 'C.UTF-8',
  };
  const child = spawn('script', args, {
    cwd: root,
    env: { ...environment, ...envOverrides },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const startMs = performance.now();
  const offsetMs = nowMs;
  child.stdout.setEncoding('utf8').on('data', (/** @type {string} */ output) => {
    nowMs = offsetMs + performance.now() - startMs;
    recordOutput(output);
  });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => resolve(code ?? 1));
  });
}

try {
  for (const command of commands) {
    recordOutput('$ ');
    for (const key of command) {
      nowMs += keystrokeMs;
      recordOutput(key);
    }
    nowMs += keystrokeMs;
    recordOutput('\n\r');
    const code = await run(command);
    if (code !== 0) throw new Error(`"${command}" exited with ${code}`);
    nowMs += readingPauseMs;
  }
  const options = { title: commands.join(', '), columns, height, endMs: Math.round(nowMs) };
  writeFileSync(join(root, 'docs/recording.svg'), renderSvg(frames, options));
} finally {
  // The SVG file is already written, so this command is not in the recording.
  await run('corral down --all --yes');
  rmSync(home, { recursive: true, force: true });
}
