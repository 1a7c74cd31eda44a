// Implements --tunnel, which reaches fleetd through another host. ssh forwards a local Unix socket,
// which is created in a directory that other users cannot access.
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { poll } from '@corral/kit';
import type { Flags } from '../cli/command-line.js';
import type { Io } from '../cli/context.js';
import { tunnelCommand } from './ssh-program.js';

export type Tunnel = { readonly socketPath: string; close(): void };

/** Rejects if ssh exits before the tunnel is established. */
export async function openTunnel(flags: Flags, io: Io, target: string): Promise<Tunnel> {
  const dir = mkdtempSync(join(tmpdir(), 'fleetctl-'));
  const socketPath = join(dir, 'fleet.sock');
  const program = io.startProgram(tunnelCommand(flags, socketPath, target));
  const close = (): void => {
    program.stop();
    rmSync(dir, { recursive: true, force: true });
  };
  const sshExited = program.exitCode.then((code) => {
    throw new Error(`ssh could not open a tunnel to ${flags.text('tunnel')} (exit code ${code})`);
  });
  const waitEnded = new AbortController();
  try {
    const socketExists = (): true | undefined => existsSync(socketPath) || undefined;
    const description = `a tunnel to ${flags.text('tunnel')}`;
    // The timeout is long because the user may have to type a passphrase. ssh has its own timeout
    // for unresponsive hosts.
    const pollOptions = {
      clock: io.clock,
      what: description,
      timeoutMs: 600_000,
      signal: AbortSignal.any([io.signal, waitEnded.signal]),
    };
    await Promise.race([poll(socketExists, pollOptions), sshExited]);
  } catch (error) {
    // Stop polling, because its timers would keep fleetctl running until the timeout.
    waitEnded.abort();
    close();
    throw error;
  }
  sshExited.catch(() => undefined);
  return { socketPath, close };
}
