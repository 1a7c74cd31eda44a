// Podman reports a container's exit before it has unmounted the container. A copy that starts in between can lose
// the mount, and then reads or writes the empty directory below it. Such an upload still succeeds.
import { Readable } from 'node:stream';
import type Docker from 'dockerode';
import { poll, systemClock } from '@corral/kit';

/** If Podman's cleanup process was killed, the container stays mounted, and a copy is safe. */
const cleanupTimeoutMs = 30_000;

/** Makes each copy from or to a container that has just exited wait until Podman has unmounted it. */
export function delayCopiesUntilCleanup({ modem }: Docker): void {
  const dial = modem.dial.bind(modem);
  // Only Podman's own API tells `stopped`, the state before the cleanup, from `exited`.
  const isCleaningUp = (container: string): Promise<boolean> =>
    new Promise((resolve) => {
      const path = `/libpod/containers/${container}/json`;
      dial({ path, method: 'GET', statusCodes: { 200: true } }, (_, info) =>
        resolve((info as Partial<Docker.ContainerInspectInfo> | null)?.State?.Status === 'stopped'),
      );
    });
  modem.dial = (options, callback = () => undefined) => {
    const [, container] = /^\/containers\/([^/]+)\/archive\?/.exec(options.path) ?? [];
    if (container === undefined) {
      dial(options, callback);
      return;
    }
    // The request later reports an error that its body emits during the wait.
    if (options.file instanceof Readable) options.file.on('error', () => undefined);
    poll(async () => ((await isCleaningUp(container)) ? undefined : true), {
      clock: systemClock,
      what: `the cleanup of ${container}`,
      timeoutMs: cleanupTimeoutMs,
    })
      .catch(() => undefined)
      .then(() => dial(options, callback))
      .catch((error: unknown) => callback(error as Error, null));
  };
}
