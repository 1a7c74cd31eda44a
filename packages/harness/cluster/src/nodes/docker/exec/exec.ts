// Runs one of Corral's internal commands in a container, and collects its output and exit code. The
// user's commands need a terminal and streaming, and go through access.ts.
import { PassThrough, addAbortSignal, finished } from 'node:stream';
import { ClusterError } from '@corral/kit';
import { engineErrorMessage } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';

export type ExecResult = {
  readonly code: number;
  /** Check `code` first: if the command cannot start, Docker prints its own error here. */
  readonly stdout: string;
  readonly stderr: string;
};

const outputBytesMax = 1024 * 1024;

/**
 * Runs a command as root. A nonzero exit code is returned, not thrown. Throws ClusterError E_FAILED
 * if the command cannot be run.
 */
export async function execInContainer(
  { docker }: Engine,
  container: string,
  args: readonly string[],
  input?: string | NodeJS.ReadableStream,
  signal?: AbortSignal,
): Promise<ExecResult> {
  try {
    const exec = await docker.getContainer(container).exec({
      Cmd: [...args],
      AttachStdout: true,
      AttachStderr: true,
      AttachStdin: input !== undefined,
    });
    const stream = await exec.start({ hijack: true, stdin: input !== undefined });
    const [stdout, stderr] = [collectOutput(), collectOutput()];
    docker.modem.demuxStream(stream, stdout.stream, stderr.stream);
    await new Promise<void>((resolve, reject) => {
      stream.once('end', resolve);
      stream.once('close', resolve);
      stream.once('error', reject);
      if (signal !== undefined) addAbortSignal(signal, stream);
      if (typeof input === 'string') stream.end(input);
      else if (input !== undefined) {
        // Use `pipe`, because `pipeline` would lose the output of a command that exits before its input ends.
        input.pipe(stream);
        finished(input, (error) => {
          if (error) stream.destroy(error);
        });
      }
    });
    const { ExitCode: code } = await exec.inspect();
    return { code: code ?? -1, stdout: stdout.text(), stderr: stderr.text() };
  } catch (error) {
    throw new ClusterError(
      'E_FAILED',
      `cannot run ${args[0] ?? ''}: ${engineErrorMessage(error)}`,
      {
        cause: error,
      },
    );
  }
}

export function collectOutput(bytesMax = outputBytesMax): {
  readonly stream: PassThrough;
  text(): string;
} {
  const stream = new PassThrough();
  const chunks: Buffer[] = [];
  let size = 0;
  stream.on('data', (chunk: Buffer) => {
    size += chunk.length;
    if (size <= bytesMax) chunks.push(chunk);
  });
  return { stream, text: () => Buffer.concat(chunks).toString('utf8') };
}
