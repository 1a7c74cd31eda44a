// Runs one image build on the Docker daemon. If a step fails, its output is included in the error.
import { ClusterError } from '@corral/kit';
import { pack as newPack } from './tar.js';
import type { Pack } from './tar.js';
import type { Engine } from './engine/engine.js';
import { engineMessage } from './engine/engine.js';
import { followEngine } from './engine-lines.js';
import { buildError } from './room.js';
import { removeNameless } from './stored.js';

export type EngineBuild = {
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
 * Builds and tags an image. Throws ClusterError E_IMAGE_BUILD or E_DISK_LOW. A failed or aborted
 * build leaves no partial image behind.
 */
export async function buildOnEngine(engine: Engine, build: EngineBuild): Promise<void> {
  const { target, tags, signal } = build;
  const [first = '', ...more] = tags;
  const pack = newPack();
  // If writing the context fails, report that error. The Docker daemon's complaint about the
  // truncated context is only a consequence.
  let broken: unknown;
  const written = build.writeContext(pack).catch((error: unknown) => {
    broken = error;
    pack.destroy(error as Error);
  });
  const said = new BuildLog(build.onLine);
  try {
    const answer = await engine.docker.buildImage(pack as unknown as NodeJS.ReadableStream, {
      t: first,
      target,
      labels: { ...build.labels },
      buildargs: { ...build.buildArguments },
      forcerm: true,
      ...(signal && { abortSignal: signal }),
    });
    await followEngine(answer, ({ stream = '' }) => said.take(stream));
    await written;
  } catch (error) {
    pack.destroy();
    await written;
    await said.removeUnfinished(engine);
    signal?.throwIfAborted();
    if (broken instanceof ClusterError) throw broken;
    throw failedBuild(target, broken ?? error, said.lines);
  }
  const image = engine.docker.getImage(first);
  for (const name of more) {
    const [repo = '', tag = 'latest'] = name.split(':');
    await image.tag({ repo, tag });
  }
}

/** Keeps the last lines of a build's output, and the ID of the last layer that was built. */
class BuildLog {
  readonly lines: string[] = [];
  readonly #onLine: ((line: string) => void) | undefined;
  #layer: string | undefined;

  constructor(onLine: ((line: string) => void) | undefined) {
    this.#onLine = onLine;
  }

  take(stream: string): void {
    // Strip the ANSI color codes that Docker adds to the stderr of a step.
    for (const text of stream.replace(/\u001b\[[\d;]*m/g, '').split('\n')) {
      if (text.trim() === '') continue;
      this.#layer = /^ ---> ([0-9a-f]{12})$/.exec(text)?.[1] ?? this.#layer;
      this.lines.push(text);
      if (this.lines.length > logLinesMax) this.lines.shift();
      this.#onLine?.(text);
    }
  }

  /** Removes the untagged image in which the Docker daemon keeps the layers of a failed build. */
  async removeUnfinished(engine: Engine): Promise<void> {
    if (this.#layer !== undefined) await removeNameless(engine, this.#layer);
  }
}

function failedBuild(target: string, error: unknown, log: readonly string[]): ClusterError {
  const why = engineMessage(error);
  const said = `${why}\n${log.join('\n')}`;
  return buildError(`building the ${target} image failed: ${why}`, said, {
    cause: error,
    details: { log },
    remedies: ['read the output above', 'corral image build --verbose  # shows the full output'],
  });
}
