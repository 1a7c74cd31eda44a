// Creates the V8 code caches of bundled programs. A cache is valid only for the Node binary that wrote it, so
// archives and images with another Node run this script with that Node:
//
//   node tools/build/warm-up.js PROGRAMS_DIR
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const timeoutSeconds = 60;

/**
 * Runs the bundle in `bundleDir` through a typical workload. Rejects with its output if it crashes or hangs.
 *
 * @param {string} name @param {string} bundleDir
 */
export async function warmUp(name, bundleDir) {
  const dataDir = mkdtempSync(join(tmpdir(), 'corral-compile-'));
  const args = [join(import.meta.dirname, 'compile-program.js'), name, bundleDir, dataDir];
  try {
    // Use an empty environment, so that the developer's settings do not affect the program.
    const limits = {
      timeout: timeoutSeconds * 1_000,
      killSignal: /** @type {const} */ ('SIGKILL'),
    };
    await promisify(execFile)(process.execPath, args, { env: {}, ...limits });
  } catch (error) {
    const { killed, code, signal, stderr } =
      /** @type {import('node:child_process').ExecException} */ (error);
    const outcome =
      killed === true
        ? `did not finish within ${timeoutSeconds} s`
        : `exited with ${code ?? signal}`;
    const lastLines = String(stderr ?? '')
      .trimEnd()
      .split('\n')
      .slice(-30)
      .join('\n');
    throw new Error(
      `${lastLines}\n${name} ${outcome} in the warm-up run that creates its V8 code cache`,
      { cause: error },
    );
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
}

if (process.argv[1] === import.meta.filename) {
  const [programsDir = ''] = process.argv.slice(2);
  for (const name of readdirSync(programsDir))
    if (existsSync(join(programsDir, name, 'main.cjs')))
      await warmUp(name, join(programsDir, name));
}
