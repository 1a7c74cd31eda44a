// Builds the root image, which is the Debian system that the node and cli images are built on. No
// registry is needed: mmdebstrap (or else debootstrap) installs the system from a Debian mirror,
// and its output is streamed into the Docker daemon. The tag is a hash of the inputs, so each
// variant is built only once.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import type { Readable } from 'node:stream';
import { ClusterError, findTool, systemBinDirs } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { makeTempDir, removeTempDir } from '@corral/kit/temporary';
import type { Engine } from './engine/engine.js';
import { engineErrorMessage } from './engine/engine.js';
import type { BaseImage } from './base-image.js';
import type { BuildProxy } from './build-proxy.js';
import { buildOnEngine } from './engine-build.js';
import { followProgress } from './progress-stream.js';
import { imageLabel, loadImageRemedy, repositoryName, rootImageName } from './names.js';
import { nodeLibraryPackages } from './node-binary.js';
import { createBuildError } from './disk-space.js';
import { startTool } from './tool.js';
import type { Environment, RunningTool, ToolResult, ToolCommand } from './tool.js';

/**
 * The Debian release of the root image. Its archives are also signed with Debian 12's keys, which are the
 * newest keys in Ubuntu 24.04's keyring.
 */
const debianSuite = 'trixie';
/**
 * Packages that exist only since Debian 13, so a Debian 12 base image cannot install them. In Debian 12,
 * `docker.io` and `tzdata` provide the same files, except for buildx.
 */
const packagesSinceDebian13 = ['docker-cli', 'docker-buildx', 'tzdata-legacy'];
const defaultMirror = 'http://deb.debian.org/debian';
const defaultKeyring = '/usr/share/keyrings/debian-archive-keyring.gpg';
const installRemedy = 'sudo apt-get install mmdebstrap debian-archive-keyring';
const pullRemedy = 'corral image build --pull  # needs a registry';
/** Subdirectories of /usr/share that no node needs, and that would make up a third of the image. */
const excludedShareDirs = ['doc', 'man', 'locale', 'info', 'lintian', 'doc-base'];

type RootSystem = {
  readonly packages: readonly string[];
  /** The URL of a Debian mirror, or `undefined` for the official mirror including its updates. */
  readonly mirror: string | undefined;
};

type BootstrapOptions = {
  readonly environment: Environment | undefined;
  readonly keyring?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly onLine?: ((line: string) => void) | undefined;
};

export type Bootstrapper = { readonly name: 'mmdebstrap' | 'debootstrap'; readonly path: string };

export function rootImageReference({ packages, mirror }: RootSystem): string {
  const hash = createHash('sha256');
  hash.update(
    [debianSuite, process.arch, mirror ?? '', ...nodeLibraryPackages, ...packages].join('\n'),
  );
  return `${repositoryName(rootImageName)}:${hash.digest('hex').slice(0, 12)}`;
}

/**
 * Finds the tool with which to install Debian. Throws ClusterError E_IMAGE_BUILD if neither mmdebstrap nor
 * debootstrap is usable.
 */
export function findBootstrapper(
  environment: Environment | undefined,
  uid: number = process.getuid?.() ?? 0,
  systemDirs?: readonly string[],
): Bootstrapper {
  const mmdebstrap = findTool('mmdebstrap', environment, systemDirs);
  if (mmdebstrap !== undefined) return { name: 'mmdebstrap', path: mmdebstrap };
  const debootstrap = findTool('debootstrap', environment, systemDirs);
  if (debootstrap === undefined) {
    throw new ClusterError(
      'E_IMAGE_BUILD',
      'building the node image needs mmdebstrap or debootstrap to bootstrap Debian, and neither is installed',
      { remedies: [installRemedy, pullRemedy, loadImageRemedy] },
    );
  }
  if (uid !== 0) {
    throw new ClusterError(
      'E_IMAGE_BUILD',
      'debootstrap needs root, and mmdebstrap, which works without root, is not installed',
      { remedies: [installRemedy, 'sudo corral image build', pullRemedy] },
    );
  }
  return { name: 'debootstrap', path: debootstrap };
}

/**
 * Throws ClusterError E_IMAGE_BUILD if Debian's keyring is missing. Ubuntu does not install that keyring
 * along with mmdebstrap.
 */
export function requireKeyring(keyring = defaultKeyring): void {
  if (existsSync(keyring)) return;
  throw new ClusterError(
    'E_IMAGE_BUILD',
    `bootstrapping Debian needs Debian's keyring to verify the packages, and ${keyring} is missing`,
    { remedies: ['sudo apt-get install debian-archive-keyring', pullRemedy, loadImageRemedy] },
  );
}

export function baseRootImageReference(packages: readonly string[], base: BaseImage): string {
  const hash = createHash('sha256').update([base.id, ...packages].join('\n'));
  return `${repositoryName(rootImageName)}:${hash.digest('hex').slice(0, 12)}`;
}

/**
 * Builds a root image by installing `packages` on a base image with apt. Throws ClusterError E_IMAGE_BUILD or
 * E_DISK_LOW.
 */
export async function installPackagesOnBase(
  engine: Engine,
  image: {
    readonly packages: readonly string[];
    readonly base: BaseImage;
    readonly reference: string;
  },
  options: BootstrapOptions & { readonly proxy?: BuildProxy | undefined },
): Promise<void> {
  const { packages, base, reference } = image;
  // Select the packages that the base image may not know by an apt pattern. apt fails on an unknown name, but
  // accepts a pattern that matches no package. See apt-patterns(7).
  const selectors = packages.map((name) =>
    packagesSinceDebian13.includes(name) ? `'?exact-name(${name})'` : name,
  );
  const installCommand = `apt-get install -y --no-install-recommends ${selectors.join(' ')}`;
  const dockerfile = [
    'ARG BASE',
    'FROM ${BASE} AS packages',
    `RUN apt-get update && DEBIAN_FRONTEND=noninteractive ${installCommand} && rm -rf /var/lib/apt/lists/*`,
  ].join('\n');
  await buildOnEngine(engine, {
    target: 'packages',
    tags: [reference],
    labels: { [imageLabel]: rootImageName },
    baseImages: { BASE: base.name },
    writeContext: (pack) => {
      pack.entry({ name: 'Dockerfile' }, dockerfile);
      pack.finalize();
      return Promise.resolve();
    },
    ...options,
  });
}

/**
 * Bootstraps a Debian system, and imports it into Docker as a root image. Throws ClusterError E_IMAGE_BUILD
 * or E_DISK_LOW.
 */
export async function buildRootImage(
  engine: Engine,
  system: RootSystem,
  bootstrapper: Bootstrapper,
  options: BootstrapOptions,
): Promise<void> {
  const tempDir = makeTempDir();
  // apt downloads as a separate user, which needs access to this directory.
  chmodSync(tempDir, 0o755);
  try {
    const tool =
      bootstrapper.name === 'mmdebstrap'
        ? startMmdebstrap(bootstrapper.path, system, options, tempDir)
        : await startDebootstrap(bootstrapper.path, system, options, tempDir);
    await importImage(engine, system, tool, options);
  } finally {
    await removeTempDir(tempDir);
  }
}

function startMmdebstrap(
  program: string,
  system: RootSystem,
  options: BootstrapOptions,
  tempDir: string,
): RunningTool {
  const excludeFlags = excludedShareDirs.map(
    (name) => `--dpkgopt=path-exclude=/usr/share/${name}/*`,
  );
  const args = [
    '--variant=minbase',
    '--format=tar',
    keyringFlag(options),
    includeFlag(system),
    ...excludeFlags,
    // Skip fsync, because the files are discarded if the build fails.
    '--dpkgopt=force-unsafe-io',
    debianSuite,
    '-',
    ...(system.mirror === undefined ? [] : [system.mirror]),
  ];
  return startTool(withSystemPath(options, [`TMPDIR=${tempDir}`, program, ...args]), {
    exposeStdout: true,
  });
}

/**
 * Without this flag, mmdebstrap finds the keyring only if gpg is installed, and debootstrap may
 * skip the signature check.
 */
function keyringFlag({ keyring = defaultKeyring }: BootstrapOptions): string {
  return `--keyring=${keyring}`;
}

function includeFlag({ packages }: RootSystem): string {
  return `--include=${[...nodeLibraryPackages, ...packages].join(',')}`;
}

/**
 * Returns a command that runs `args` with only the system's directories on PATH. Debian's package scripts
 * expect Debian's programs, not ones that come earlier on the user's PATH.
 */
function withSystemPath(options: BootstrapOptions, args: readonly string[]): ToolCommand {
  return { ...options, program: 'env', args: [`PATH=${systemBinDirs.join(':')}`, ...args] };
}

async function startDebootstrap(
  program: string,
  system: RootSystem,
  options: BootstrapOptions,
  tempDir: string,
): Promise<RunningTool> {
  const root = join(tempDir, 'root');
  mkdirSync(root);
  const args = [
    '--variant=minbase',
    keyringFlag(options),
    includeFlag(system),
    debianSuite,
    root,
    system.mirror ?? defaultMirror,
  ];
  const result = await startTool(withSystemPath(options, [program, ...args])).exited;
  if (result.code !== 0) throw createBootstrapError(result, system, options);
  const excludeFlags = excludedShareDirs.map((name) => `--exclude=./usr/share/${name}/*`);
  const excludeArchives = '--exclude=./var/cache/apt/archives/*.deb';
  const tarArgs = [
    '--numeric-owner',
    '--xattrs',
    ...excludeFlags,
    excludeArchives,
    '-C',
    root,
    '-c',
    '.',
  ];
  return startTool({ ...options, program: 'tar', args: tarArgs }, { exposeStdout: true });
}

/**
 * Streams the tool's output into the Docker daemon as an image. The import request is not sent
 * until the tool writes its first byte, because the daemon drops a request that is idle for
 * minutes. If the tool fails, no image is created.
 */
async function importImage(
  engine: Engine,
  system: RootSystem,
  tool: RunningTool,
  options: BootstrapOptions,
): Promise<void> {
  const { stdout } = tool;
  const body = new PassThrough();
  // Avoid an unhandled error event: if the tool fails without any output, nothing else listens to
  // `body`.
  body.on('error', () => undefined);
  const exited = tool.exited.then((result) => {
    if (result.code === 0) body.end();
    else body.destroy(new Error('aborted'));
    return result;
  });
  const [repo, tag] = rootImageReference(system).split(':');
  const importDone = (async () => {
    await once(stdout, 'readable');
    if (stdout.readableLength === 0) {
      stdout.resume();
      return new Error('the bootstrap produced no output');
    }
    stdout.pipe(body, { end: false });
    return sendImport(engine, body, { repo, tag }).then(
      () => undefined,
      (error: unknown) => {
        // Drain the remaining output so that the tool can exit.
        stdout.unpipe(body);
        stdout.resume();
        return error;
      },
    );
  })();
  const result = await exited;
  const error = await importDone;
  options.signal?.throwIfAborted();
  if (result.code !== 0) throw createBootstrapError(result, system, options);
  if (error === undefined) return;
  const reason = engineErrorMessage(error);
  throw createBuildError(`Docker failed to import the Debian system: ${reason}`, reason, {
    cause: error,
    remedies: [
      'docker info  # shows the state of the Docker daemon',
      'corral image build  # retries',
    ],
  });
}

async function sendImport(
  engine: Engine,
  body: Readable,
  name: { readonly repo: string | undefined; readonly tag: string | undefined },
): Promise<void> {
  const changes = `LABEL ${imageLabel}=${rootImageName}`;
  const response = await engine.docker.importImage(body, { ...name, changes });
  await followProgress(response, () => undefined);
}

function createBootstrapError(
  result: ToolResult,
  system: RootSystem,
  options: BootstrapOptions,
): Error {
  options.signal?.throwIfAborted();
  const text = result.log.join('\n');
  const { reason, remedies } = explainBootstrapFailure(text, system, options) ?? {
    reason: `bootstrapping Debian failed (exit code ${result.code ?? 'none'})`,
    remedies: ['read the output above', pullRemedy],
  };
  return createBuildError(`cannot build the node image: ${reason}`, text, {
    details: { log: result.log },
    remedies,
  });
}

/**
 * Recognizes known causes of a failed bootstrap in the tool's output, and returns the reason and remedies.
 * Returns `undefined` if the output shows no known cause.
 */
function explainBootstrapFailure(
  output: string,
  { mirror = defaultMirror }: RootSystem,
  { keyring = defaultKeyring }: BootstrapOptions,
): { readonly reason: string; readonly remedies: readonly Remedy[] } | undefined {
  // Check this first, because apt also reports a missing key as a failure to fetch.
  if (/NO_PUBKEY|EXPKEYSIG|Missing key|signed by unknown key/.test(output)) {
    return {
      reason: `${keyring} has no valid key for the mirror ${mirror}`,
      remedies: [
        `sudo apt-get install debian-archive-keyring  # in a version that has the keys of Debian ${debianSuite}`,
        pullRemedy,
        loadImageRemedy,
      ],
    };
  }
  if (
    /resolv|Unable to connect|Could not connect|Failed to fetch|Failed getting|timed out|unreachable/i.test(
      output,
    )
  ) {
    return {
      reason: `the Debian mirror ${mirror} cannot be reached`,
      remedies: ['corral image build --mirror URL  # or set http_proxy', loadImageRemedy],
    };
  }
  if (
    /unable to pick chroot mode|unshare.* failed|(unable|failed) to unshare|new[ug]idmap|\/etc\/sub[ug]id/.test(
      output,
    )
  ) {
    return {
      reason: 'mmdebstrap cannot use user namespaces, which it needs to run without root',
      remedies: [
        'sudo apt-get install uidmap  # if newuidmap is missing',
        'sudo corral image build  # if user namespaces are disabled',
        pullRemedy,
      ],
    };
  }
  return undefined;
}
