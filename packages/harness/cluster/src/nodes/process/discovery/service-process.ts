// Runs a development build of the discovery service as a separate process, through the program's real entry
// point. If the build ran inside the daemon, a crash or a breakpoint would also stop the links between the
// nodes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import type { RequestListener } from 'node:http';
import type { Readable } from 'node:stream';
import type { DiscoveryServiceOptions, RunningDiscoveryService } from '@corral/discovery-service';
import { ClusterError, ownerPipeVariable } from '@corral/kit';
import { sourceMapsOption } from '../../../model/installation/code-files.js';
import { findCrash } from '../../../model/logs/crash.js';
import { bootTimeoutMs } from '../../../model/runtime/boot-timeout.js';

export type DiscoveryService = Pick<RunningDiscoveryService, 'url' | 'handle' | 'close'>;

export type ServiceOptions = Pick<DiscoveryServiceOptions, 'listen' | 'clock' | 'onFatal'> & {
  readonly environment: Readonly<Record<string, string>>;
};

const stopTimeoutMs = 5_000;
const outputLengthMax = 16 * 1024;

/** Runs the program in `file`. Throws ClusterError E_FAILED with its log if it exits before it is ready. */
export async function startServiceProcess(
  file: string,
  args: readonly string[],
  { environment, listen, clock, onFatal }: ServiceOptions,
): Promise<DiscoveryService> {
  const url = `http://${listen.host}:${listen.port}`;
  const child = spawn(process.execPath, [sourceMapsOption, file, ...args], {
    env: { ...environment, [ownerPipeVariable]: '3' },
    stdio: ['ignore', process.stderr.fd, 'pipe', 'pipe'],
  });
  await once(child, 'spawn');
  const [, , stderr, ownerPipe] = child.stdio as readonly unknown[] as readonly Readable[];
  let output = '';
  stderr?.setEncoding('utf8').on('data', (text: string) => {
    // Copy the service's output to the daemon's log, where it also goes when the service runs in the daemon.
    process.stderr.write(text);
    output = `${output}${text}`.slice(-outputLengthMax);
  });
  const exited = new Promise<ClusterError>((resolve) => {
    child.once('close', (code, signal) =>
      resolve(exitError('it', code ?? signal, output.trimEnd().split('\n'))),
    );
  });
  const killAfter = async <T>(timeoutMs: number, work: Promise<T>): Promise<T> => {
    const timer = clock.setTimer(timeoutMs, () => child.kill('SIGKILL'));
    return work.finally(() => timer.cancel());
  };
  // Any notification ends the start, including the status of a service that waits for a debugger.
  const ready = new Promise<undefined>((resolve) => {
    ownerPipe?.on('data', () => resolve(undefined)).on('error', () => undefined);
  });
  const startError = await killAfter(bootTimeoutMs, Promise.race([ready, exited]));
  if (startError !== undefined) throw startError;
  void exited.then((error) => child.killed || onFatal(error));
  return {
    url,
    handle: forwardTo(listen),
    async close() {
      child.kill('SIGTERM');
      await killAfter(stopTimeoutMs, exited);
    },
  };
}

export function exitError(
  program: string,
  status: number | string | null,
  lines: readonly string[],
): ClusterError {
  const details = { log: findCrash(lines) ?? lines.slice(-3) };
  return new ClusterError('E_FAILED', `${program} exited with ${status}`, { details });
}

export function forwardTo(address: DiscoveryServiceOptions['listen']): RequestListener {
  return (request, response) => {
    const { method, url: path, headers } = request;
    const upstream = httpRequest({ ...address, method, path, headers, agent: false });
    upstream.on('response', (upstreamResponse) => {
      // Flush the headers at once, because the response to a watch sends them long before its body.
      response
        .writeHead(upstreamResponse.statusCode ?? 502, upstreamResponse.headers)
        .flushHeaders();
      upstreamResponse.on('error', () => response.destroy()).pipe(response);
    });
    upstream.on('error', () => response.destroy());
    response.on('close', () => upstream.destroy());
    request.pipe(upstream);
  };
}
