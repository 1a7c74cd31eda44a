// What the host's operating system implies, whichever Docker daemon it uses. engine-info.ts has what
// depends on the daemon.
import type { Remedy } from '@corral/kit';

export function isLinuxHost(): boolean {
  return process.platform === 'linux';
}

/** @deprecated A daemon can run in a virtual machine on Linux too. Use `runsInVm`. */
export function isEngineInVm(): boolean {
  return !isLinuxHost();
}

/** What a user without a usable Docker daemon can do instead. */
export const processRuntimeRemedy: Remedy = isLinuxHost()
  ? 'corral up --runtime process  # does not need Docker'
  : 'use "corral run" or "corral try" without --runtime docker: they then need no Docker';
