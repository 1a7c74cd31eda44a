// What the host's operating system implies, whichever Docker daemon it uses. engine-info.ts has what
// depends on the daemon.
import type { Remedy } from '@corral/kit';
import { advise } from '@corral/kit/internal';

export function isLinuxHost(): boolean {
  return process.platform === 'linux';
}

/** Linux containers need a Linux kernel, so other systems run the daemon in a virtual machine. */
export function needsVm(): boolean {
  return !isLinuxHost();
}

/** What a user without a usable Docker daemon can do instead. */
export const processRuntimeRemedy: Remedy = isLinuxHost()
  ? 'corral up --runtime process  # does not need Docker'
  : 'use "corral run" or "corral try" without --runtime docker: they then need no Docker';

export const processRuntimeAdvice = advise(
  processRuntimeRemedy,
  isLinuxHost() ? '--runtime process  # does not need Docker' : processRuntimeRemedy,
);
