// Runs one image build on the Docker daemon. If a step fails, its output is included in the error.
import { ClusterError } from '@corral/kit';
import { pack as newPack } from './tar.js';
import type { Pack } from './tar.js';
import type { Engine } from './engine/engine.js';
import { engineErrorMessage } from './engine/engine.js';
import type { BuildProxy } from './build-proxy.js';
import { createTraceDecoder } from './buildkit-trace.js';
import { readEngineInfo, usesContainerdStore } from './engine/engine-info.js';
import { requestEngine } from './engine/request.js';
import { hideProxyCredentials } from './proxy-variables.js';
import { followProgress } from './progress-stream.js';
import { createBuildError } from './disk-space.js';
import { LocalAliases } from './local-aliases.js';
import { removeIfUntagged } from './local-images.js';

export type EngineBuildOptions = {
  /** The Dockerfile stage to build. */
  readonly target: string;
  readonly tags: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  /** The local images that the Dockerfile starts from, by the name of the build argument in its FROM line. */
  readonly baseImages: Readonly<Record<string, string>>;
  readonly proxy?: BuildProxy | undefined;
  /** Writes the build context to `pack` and finalizes it. */
  readonly writeContext: (pack: Pack) => Promise<void>;
  readonly signal?: AbortSignal | undefined;
  readonly onLine?: ((line: string) => void) | undefined;
};

const logLinesMax = 20;
/**
 * Selects BuildKit, for containerd's image store. There, the classic builder compares the whole file system
 * after each step, even a LABEL, and always compresses the layers, which takes longer than the rest of a build.
 */
const buildKitParameters = {
  version: '2',
  outputs: JSON.stringify([{ Type: 'moby', Attrs: { compression: 'uncompressed' } }]),
};

/**
 * Builds and tags one image. Throws ClusterError E_IMAGE_BUILD or E_DISK_LOW. Tries to remove the partial
 * image of a failed or aborted build.
 */
export async function buildOnEngine(engine: Engine, options: EngineBuildOptions): Promise<void> {
  const { tags, signal } = options;
  const [primaryTag = '', ...extraTags] = tags;
  const usesBuildKit = usesContainerdStore(await readEngineInfo(engine));
  await using aliases = new LocalAliases(engine);
  // Create the aliases before the context. A request would hang on a context that has already failed.
  const baseImages = usesBuildKit
    ? await aliases.create(options.baseImages).catch((error: unknown) => {
        throw toBuildError(options, error, []);
      })
    : options.baseImages;
  const pack = newPack();
  // If writing the context fails, report that error. The Docker daemon's complaint about the
  // truncated context is only a consequence.
  let contextError: unknown;
  const contextWritten = options.writeContext(pack).catch((error: unknown) => {
    contextError = error;
    pack.destroy(error as Error);
  });
  const buildLog = new BuildLog(options);
  try {
    const decodeTrace = createTraceDecoder();
    const response = await requestBuild(engine, pack, { ...options, baseImages }, usesBuildKit);
    await followProgress(response, ({ stream = '', id, aux }) =>
      buildLog.append(id === 'moby.buildkit.trace' ? decodeTrace(aux as string) : stream),
    );
    buildLog.flush();
    await contextWritten;
  } catch (error) {
    buildLog.flush();
    pack.destroy();
    await contextWritten;
    await buildLog.removePartialImage(engine);
    signal?.throwIfAborted();
    if (contextError instanceof ClusterError) throw contextError;
    throw toBuildError(options, contextError ?? error, buildLog.lines);
  }
  const image = engine.docker.getImage(primaryTag);
  for (const name of extraTags) {
    const [repo = '', tag = 'latest'] = name.split(':');
    await image.tag({ repo, tag });
  }
}

/** Bypasses dockerode's `buildImage`, which opens a gRPC session for BuildKit. Local images need none. */
async function requestBuild(
  engine: Engine,
  context: Pack,
  { target, tags, labels, baseImages, proxy, signal }: EngineBuildOptions,
  usesBuildKit: boolean,
): Promise<NodeJS.ReadableStream> {
  const query = {
    t: tags[0],
    target,
    labels,
    buildargs: { ...proxy?.variables, ...baseImages },
    ...(proxy?.usesHostNetwork === true && { networkmode: 'host' }),
    forcerm: true,
    ...(usesBuildKit && buildKitParameters),
  };
  const body = context as unknown as NodeJS.ReadableStream;
  const request = { method: 'POST', path: '/build', query, body, isStream: true, signal } as const;
  return (await requestEngine(engine, request)) as NodeJS.ReadableStream;
}

class BuildLog {
  readonly lines: string[] = [];
  readonly #options: EngineBuildOptions;
  #partialLine = '';
  #lastLayerId: string | undefined;

  constructor(options: EngineBuildOptions) {
    this.#options = options;
  }

  /**
   * Adds a chunk of build output to the log. An incomplete line is held back, because it may end in the
   * middle of a proxy's password, which could then not be hidden.
   */
  append(output: string): void {
    // Strip the ANSI color codes that Docker adds to the stderr of a step.
    const lines = (this.#partialLine + output.replace(/\u001b\[[\d;]*m/g, '')).split('\n');
    this.#partialLine = lines.pop() ?? '';
    for (const line of lines) {
      if (line.trim() === '') continue;
      this.#lastLayerId = / ---> ([0-9a-f]{12})$/.exec(line)?.[1] ?? this.#lastLayerId;
      const text = hideProxyCredentials(line, this.#options.proxy?.variables);
      this.lines.push(text);
      if (this.lines.length > logLinesMax) this.lines.shift();
      this.#options.onLine?.(text);
    }
  }

  flush(): void {
    this.append('\n');
  }

  /** Removes the untagged image in which the Docker daemon keeps the layers of a failed build. */
  async removePartialImage(engine: Engine): Promise<void> {
    if (this.#lastLayerId !== undefined) await removeIfUntagged(engine, this.#lastLayerId);
  }
}

function toBuildError(
  { target, proxy }: EngineBuildOptions,
  error: unknown,
  log: readonly string[],
): ClusterError {
  const message = engineErrorMessage(error);
  const reason = hideProxyCredentials(message, proxy?.variables);
  const output = `${reason}\n${log.join('\n')}`;
  const proxyRemedy =
    "check that a container can reach the proxy that your environment or Docker's config.json names";
  const hasProxy = Object.keys(proxy?.variables ?? {}).some((name) => !/^no_/i.test(name));
  return createBuildError(`building the ${target} image failed: ${reason}`, output, {
    // Attach the original error only if it contains no proxy credentials.
    ...(reason === message && { cause: error }),
    details: { log },
    remedies: [
      'read the output above',
      ...(hasProxy ? ([proxyRemedy] as const) : []),
      'corral image build --verbose  # shows the full output',
    ],
  });
}
