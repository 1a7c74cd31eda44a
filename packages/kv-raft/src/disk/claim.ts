// One process per folder, also where processes do not see each other, as in two containers on one
// volume. The claim is a link that names its holder's sign of life. A claim whose holder is gone may be
// removed only under a claim of its own, named after that holder, so that of any number of starters
// exactly one comes out as the next holder.
import { readFileSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { systemErrorCode } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { inUseError, lacksLinks, takenOverError } from './errors.js';
import type { DiskError } from './errors.js';
import { beatMs, nameOfProcess, pidOf, showLife, showsLife } from './signs-of-life.js';
import type { Sign } from './signs-of-life.js';

export type ClaimOptions = {
  readonly folder: string;
  readonly pid: number;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Another process took the folder while this one stood still: it must not write any more. */
  readonly onLost?: ((error: DiskError) => void) | undefined;
};

export type Claim = {
  /** Throws when the claim was lost. Looks only where that may happen. */
  confirm(): void;
  release(): void;
};

/** Claims `dir` until `release` or the end of the process; rejects with E_DATA_DIR_LOCKED. */
export async function claimFolder(prefix: string, options: ClaimOptions): Promise<Claim> {
  const sign = await showLife(prefix, options);
  const claim = join(options.folder, `${prefix}.holder`);
  try {
    await take(claim, sign.name, options);
  } catch (error) {
    sign.end();
    throw error;
  }
  return guard(claim, sign, options);
}

/**
 * A process that only its beats show counts as gone when it stood still, and finds that out here. Its clock
 * does not tell: that of a suspended machine stands still with it. So it looks each time that it is asked.
 */
function guard(claim: string, sign: Sign, options: ClaimOptions): Claim {
  const { folder, clock, onLost } = options;
  let lost: DiskError | undefined;
  const look = (): void => {
    if (lost !== undefined || isOwn(claim, sign.name)) return;
    lost = takenOverError(folder);
    onLost?.(lost);
  };
  const timer = sign.beats ? clock.every(beatMs, look, { background: true }) : undefined;
  return {
    confirm() {
      if (sign.beats) look();
      if (lost !== undefined) throw lost;
    },
    release() {
      timer?.cancel();
      if (isOwn(claim, sign.name)) rmSync(claim, { force: true });
      sign.end();
    },
  };
}

function isOwn(claim: string, own: string): boolean {
  try {
    return holderOf(claim) === own;
  } catch {
    // It cannot be read now, which says nothing of others.
    return true;
  }
}

/**
 * Gives back the space that a holder's sign of life takes, if that is dead: the next one needs as much.
 * Rejects with E_DATA_DIR_LOCKED while it lives.
 */
export async function removeDeadSign(prefix: string, options: ClaimOptions): Promise<void> {
  const holder = holderOf(join(options.folder, `${prefix}.holder`));
  if (holder === undefined) return;
  await refuseLiving(holder, options);
  rmSync(join(options.folder, holder), { force: true });
}

async function refuseLiving(holder: string, options: ClaimOptions): Promise<void> {
  if (await showsLife(holder, options)) {
    throw inUseError(options.folder, nameOfProcess(holder), pidOf(holder));
  }
}

async function take(claim: string, own: string, options: ClaimOptions): Promise<void> {
  while (!put(claim, own)) {
    const holder = holderOf(claim);
    if (holder === undefined) continue;
    await refuseLiving(holder, options);
    const succession = join(options.folder, `${holder}.next`);
    await take(succession, own, options);
    try {
      // Another one may have been quicker.
      if (holderOf(claim) !== holder) continue;
      rmSync(join(options.folder, holder), { force: true });
      rmSync(claim, { force: true });
    } finally {
      rmSync(succession, { force: true });
    }
  }
}

/** False if somebody has it. A link is there at once with what it says, and takes no space. */
function put(claim: string, own: string): boolean {
  try {
    symlinkSync(own, claim);
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') return false;
    if (!lacksLinks(error)) throw error;
  }
  // A file system without links.
  try {
    writeFileSync(claim, own, { mode: 0o600, flag: 'wx' });
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') return false;
    throw error;
  }
}

/** The holder's sign; undefined when there is no claim. */
function holderOf(claim: string): string | undefined {
  try {
    return basename(readlinkSync(claim));
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    if (systemErrorCode(error) !== 'EINVAL') throw error;
  }
  // A crash may have left it empty.
  return basename(readFileSync(claim, 'utf8')) || `${basename(claim)}.unknown`;
}
