// Imports the functions with which development code (`corral dev`) validates options and cloud-configs. If
// there is no development code, the only cost is a directory listing.
import { installedValidators } from '../plan/validators.js';
import type { Validators } from '../plan/validators.js';
import { listCode, loadCode, readCode } from './code-files.js';

/** The name under which a bundle exports its validator. */
export const validatorExport = 'corralValidator';

/** The imported validators. The key is the code's hash, because each node has its own copy of a bundle. */
const cache = new Map<string, object | undefined>();

/**
 * Returns the validator of each program. For any of `programs` that has development code in `dir`, the
 * validator from that code replaces the installed one.
 */
export async function loadValidators(
  dir: string,
  programs: readonly string[] = Object.keys(installedValidators),
): Promise<Validators> {
  const validators = { ...installedValidators };
  for (const [program, hash] of Object.entries(listCode(dir))) {
    if (!programs.includes(program) || hash === 'unknown') continue;
    if (!cache.has(hash)) cache.set(hash, await importValidator(dir, program));
    const validator = cache.get(hash);
    if (validator !== undefined) Object.assign(validators, { [program]: validator });
  }
  return validators;
}

async function importValidator(dir: string, program: string): Promise<object | undefined> {
  // A bundle from an earlier release lacks the export, and importing it would start its program in this
  // process.
  if (readCode(dir, program)?.includes(validatorExport) !== true) return undefined;
  try {
    const exports = await loadCode<Record<string, object>>(dir, program, {});
    // Fall back to the installed functions, because the etcd of an earlier release exports other names.
    return { ...installedValidators[program as keyof Validators], ...exports[validatorExport] };
  } catch {
    // Ignore code that fails to load. The program crashes on its node too, and the exception is reported
    // there.
    return undefined;
  }
}
