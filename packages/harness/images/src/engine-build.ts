// Runs one image build on the Docker daemon. If a step fails, its output is included in the error.
import { ClusterError } from '@corral/kit';
import { pack as newPack } from './tar.js';
import type { Pack } from './tar.js';
import type { Engine } from './engine/engine.js';
import { engineErrorMessage } from './engine/engine.js';
import { followProgress } from './progress-stream.js';
import { createBuildError } from './disk-space.js';
import { removeIfUntagged } from './local-images.js';

export type EngineBuildOptions = {
  /** The Dockerfile stage to build. */
  readonly target: string;
  readonly tags: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly buildArguments: Readonly<Record<string, string>>;
  /** Writes the build context to `pack` and finalizes it. */
  readonly writeContext: (pack: Pack) => Promise<void>;
  readonly signal?: AbortSignal | undefined;
  readonly onLine?: ((line: string) => void) | undefined;
};

const logLinesMax = 20;

/**
 * Throws ClusterError E_IMAGE_BUILD or E_DISK_LOW. Tries to remove the partial image of a failed or
 * aborted build.
 */
export async function buildOnEngine(engine: Engine, options: EngineBuildOptions): Promise<void> {
  const { target, tags, signal } = options;
  const [primaryTag = '', ...extraTags] = tags;
  const pack = newPack();
  // If writing the context fails, report that error. The Docker daemon's complaint about the
  // truncated context is only a consequence.
  let contextError: unknown;
  const contextWritten = options.writeContext(pack).catch((error: unknown) => {
    contextError = error;
    pack.destroy(error as Error);
  });
  const buildLog = new BuildLog(options.onLine);
  try {
    const response = await engine.docker.buildImage(pack as unknown as NodeJS.ReadableStream, {
      t: primaryTag,
      target,
      labels: { ...options.labels },
      buildargs: { ...options.buildArguments },
      forcerm: true,
      ...(signal && { abortSignal: signal }),
    });
    await followProgress(response, ({ stream = '' }) => buildLog.append(stream));
    await contextWritten;
  } catch (error) {
    pack.destroy();
    await contextWritten;
    await buildLog.removePartialImage(engine);
    signal?.throwIfAborted();
    if (contextError instanceof ClusterError) throw contextError;
    throw toBuildError(target, contextError ?? error, buildLog.lines);
  }
  const image = engine.docker.getImage(primaryTag);
  for (const name of extraTags) {
    const [repo = '', tag = 'latest'] = name.split(':');
    await image.tag({ repo, tag });
  }
}

class BuildLog {
  readonly lines: string[] = [];
  readonly #onLine: ((line: string) => void) | undefined;
  #lastLayerId: string | undefined;

  constructor(onLine: ((line: string) => void) | undefined) {
    this.#onLine = onLine;
  }

  append(output: string): void {
    // Strip the ANSI color codes that Docker adds to the stderr of a step.
    for (const text of output.replace(/\u001b\[[\d;]*m/g, '').split('\n')) {
      if (text.trim() === '') continue;
      this.#lastLayerId = /^ ---> ([0-9a-f]{12})$/.exec(text)?.[1] ?? this.#lastLayerId;
      this.lines.push(text);
      if (this.lines.length > logLinesMax) this.lines.shift();
      this.#onLine?.(text);
    }
  }

  /** Removes the untagged image in which the Docker daemon keeps the layers of a failed build. */
  async removePartialImage(engine: Engine): Promise<void> {
    if (this.#lastLayerId !== undefined) await removeIfUntagged(engine, this.#lastLayerId);
  }
}

function toBuildError(target: string, error: unknown, log: readonly string[]): ClusterError {
  const reason = engineErrorMessage(error);
  const output = `${reason}\n${log.join('\n')}`;
  return createBuildError(`building the ${target} image failed: ${reason}`, output, {
    cause: error,
    details: { log },
    remedies: ['read the output above', 'corral image build --verbose  # shows the full output'],
  });
}
