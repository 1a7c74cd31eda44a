// Reads the result of a node's boot from its container's stdout (see `start-store` in docker/node).
// Querying the node would need a `docker exec`, which takes as long as starting a container.
import { PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import type { Engine } from '@corral/images/engine';
import type { ExecResult } from './exec.js';

/** Adds the `destroy` method, which dockerode's types omit. */
type AttachStream = NodeJS.ReadWriteStream & { destroy(): void };

/** Matches the last line of the boot report, which holds the exit code. The lines before it list the units. */
const readyLinePattern = /^ready\t(\d+)\n/m;

export type BootReport = {
  /** Resolves to undefined if the container exits or its output is closed before the node has booted. */
  readonly result: Promise<ExecResult | undefined>;
  close(): void;
};

/**
 * Attaches to the container's stdout to read its boot report. Start the container only after this resolves,
 * because the report is printed only once.
 */
export async function attachBootReport(
  { docker }: Engine,
  container: Docker.Container,
): Promise<BootReport> {
  const options = { stream: true, stdout: true, hijack: true };
  const stream = (await container.attach(options)) as AttachStream;
  const output = new PassThrough({ encoding: 'utf8' });
  docker.modem.demuxStream(stream, output, new PassThrough().resume());
  const close = (): void => {
    stream.destroy();
  };
  const result = new Promise<ExecResult | undefined>((resolve) => {
    let text = '';
    output.on('data', (chunk: string) => {
      text += chunk;
      const match = readyLinePattern.exec(text);
      if (match === null) return;
      resolve({ code: Number(match[1]), stdout: text.slice(0, match.index), stderr: '' });
      close();
    });
    stream.once('error', close);
    stream.once('end', close);
    stream.once('close', () => resolve(undefined));
  });
  return { result, close };
}
