// Imports the validators of development code. Without such code, it only lists a directory.
import { installedValidators } from '../plan/validators.js';
import type { Validators } from '../plan/validators.js';
import { listCode, loadCode, readCode } from './code-files.js';

/** The name under which a bundle exports its validator. */
export const validatorExport = 'corralValidator';

/** By hash, because each node has its own copy of a bundle. */
const cache = new Map<string, object | undefined>();

/** Returns the installed validators, replaced by those of the `programs` that have code in `dir`. */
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
  // A bundle of an earlier release would start its program in this process.
  if (readCode(dir, program)?.includes(validatorExport) !== true) return undefined;
  try {
    const exports = await loadCode<Record<string, object>>(dir, program, {});
    // The store of an earlier release has other names for its functions.
    return { ...installedValidators[program as keyof Validators], ...exports[validatorExport] };
  } catch {
    // The program crashes on its node too, which reports the exception.
    return undefined;
  }
}
