// Runs the user's Docker Compose, so that a file means exactly what it means to `docker compose up`.
import { ClusterError, startProcess } from '@corral/kit';
import type { Environment } from '../../model/runtime/provider.js';
import type { ComposeConfig, FileResource, Service } from './config.js';

export type CliOptions = {
  /** Defaults to the environment of this process. */
  readonly environment?: Environment | undefined;
  readonly signal?: AbortSignal | undefined;
};

type RunOptions = { readonly input?: string; readonly onLine?: (line: string) => void };
type RunResult = { readonly code: number | null; readonly stdout: string; readonly stderr: string };

const candidates = [['docker', 'compose'], ['docker-compose']];
/** The only releases of Compose 2 or later whose `config` is known to be wrong, each with its fault. */
const brokenVersions = [
  [/^2\.24\.7(?!\d)/, 'leaves env_file unresolved, so services would lack those variables'],
  [/^2\.25\.0(?!\d)/, 'prints YAML when it is asked for JSON'],
] as const;
const installRemedy = 'install a current version: https://docs.docker.com/compose/install/';
const logLineCount = 15;
/** The format of Compose's warnings, if its stderr is not a terminal. */
const warningPattern = /^time="[^"]*" level=warning msg="(.*)"$/gm;
/** Matches the value that Compose quotes after these errors, which may be a secret. */
const quotedValuePattern =
  /(?<=unterminated quoted value|in variable name|Invalid template|with another \$\.)[^]*/;

export class ComposeCli {
  readonly #command: readonly string[];
  readonly #files: readonly string[];
  readonly #version: string;
  readonly #options: CliOptions;
  /** The services with several `build.platforms`, as `readConfig` has found them. */
  #multiPlatformServices: readonly string[] = [];

  private constructor(
    command: readonly string[],
    version: string,
    files: readonly string[],
    options: CliOptions,
  ) {
    this.#version = version;
    this.#command = [...command, '--ansi=never', ...files.map((file) => `--file=${file}`)];
    this.#files = files;
    this.#options = options;
  }

  /** Throws ClusterError E_UNSUPPORTED_SYSTEM unless a usable Compose is installed. */
  static async find(files: readonly string[], options: CliOptions): Promise<ComposeCli> {
    const requirement = 'Docker Compose 2 or later';
    let problem: string | undefined;
    for (const command of candidates) {
      const result = await run([...command, 'version', '--short'], options).catch(() => undefined);
      options.signal?.throwIfAborted();
      if (result?.code !== 0) continue;
      const version = result.stdout.trim().replace(/^v/, '');
      const [, fault] = brokenVersions.find(([pattern]) => pattern.test(version)) ?? [];
      const installed = `${command.join(' ')} is version ${version}`;
      if (fault !== undefined)
        problem ??= `another version of Docker Compose, but ${installed}, whose "config" command ${fault}`;
      else if (version.startsWith('1.')) problem ??= `${requirement}, but ${installed}`;
      else return new ComposeCli(command, version, files, options);
    }
    problem ??= `${requirement}, but neither "docker compose" nor "docker-compose" is installed`;
    throw new ClusterError('E_UNSUPPORTED_SYSTEM', `reading a Compose file needs ${problem}`, {
      remedies: [
        installRemedy,
        'install the package docker-compose (Debian 13, Homebrew, conda-forge) or docker-compose-v2 (Ubuntu)',
      ],
    });
  }

  /** Configs and secrets that come from a variable get its value as their `content`. Throws ClusterError E_CONFIG. */
  async readConfig(): Promise<{
    readonly config: ComposeConfig;
    readonly warnings: readonly string[];
  }> {
    const [{ config, stderr }, separator] = await Promise.all([
      this.#readConfig(),
      this.#readSeparator(),
    ]);
    this.#multiPlatformServices = listMultiPlatformServices(config);
    const warnings = [...stderr.matchAll(warningPattern)]
      .map(([, text = '']) => text.replaceAll(/\\(["\\])/g, '$1'))
      // Anything else after a dollar sign is probably a part of a password.
      .map((text) =>
        text.replace(
          /^The "(?![A-Z][A-Z\d_]*").*" variable is not set/,
          'A value has a $ before a variable that is not set',
        ),
      )
      .filter((text) => !/\bversion\W* is obsolete/.test(text));
    const { configs = {}, secrets = {} } = config;
    const values = await this.#readVariables(
      [...Object.values(configs), ...Object.values(secrets)].flatMap(
        ({ environment }) => environment ?? [],
      ),
    );
    const withValues = (files: Readonly<Record<string, FileResource>>) =>
      Object.fromEntries(
        Object.entries(files).map(([name, file]) => [
          name,
          { ...file, content: values[file.environment ?? ''] ?? file.content },
        ]),
      );
    const services = this.#withDefaultPlatform(config.services ?? {});
    return {
      config: {
        ...config,
        separator,
        services,
        configs: withValues(configs),
        secrets: withValues(secrets),
      },
      warnings,
    };
  }

  /** Builds or pulls the images of `services`, in Compose's own order. Throws ClusterError E_IMAGE_MISSING. */
  async provideImages(
    action: 'build' | 'pull',
    services: readonly { readonly service: string; readonly image: string }[],
    onLine: (line: string) => void,
  ): Promise<void> {
    const names = services.map(({ service }) => service);
    const input = action === 'build' ? await this.#createPlatformOverride() : '';
    const command = [...this.#withOverride(input), action, '--', ...names];
    const { code, stdout, stderr } = await run(command, { ...this.#options, input, onLine });
    if (code === 0) return;
    const subjects = services.map(
      ({ service, image }) => `the image ${image} of the service ${service}`,
    );
    throw new ClusterError('E_IMAGE_MISSING', `cannot ${action} ${subjects.join(' or ')}`, {
      details: { log: toLines(`${stdout}\n${stderr}`).slice(-logLineCount) },
      remedies: [
        action === 'build'
          ? 'fix the cause that the log shows'
          : "check the image's name and your access to its registry, or build the image first",
      ],
    });
  }

  /**
   * Returns a Compose file that removes each list of several `build.platforms`, or '' if there is none. As with
   * `up --build`, Compose then builds only for the service's platform or the builder's. `build` alone would build for
   * all of them, and a docker-container builder would not load the result, so the engine would keep an older image.
   */
  async #createPlatformOverride(): Promise<string> {
    if (this.#multiPlatformServices.length === 0) return '';
    const entries = this.#multiPlatformServices.map(
      (name) => `  ${JSON.stringify(name)}:\n    build:\n      platforms: !reset []\n`,
    );
    const override = `services:\n${entries.join('')}`;
    const [service] = listMultiPlatformServices((await this.#readConfig(override)).config);
    if (service === undefined) return override;
    throw new ClusterError(
      'E_UNSUPPORTED_SYSTEM',
      `cannot build the service ${service} for only one of its build.platforms: Docker Compose ${this.#version} ignores "!reset" for that key`,
      { remedies: [installRemedy, 'remove the other platforms from build.platforms'] },
    );
  }

  /** Returns the command that also reads the Compose file `input` from stdin, unless that is empty. */
  #withOverride(input: string): readonly string[] {
    return input === '' ? this.#command : [...this.#command, '--file=-'];
  }

  /** Compose applies this variable when it builds, pulls or runs an image, but leaves it out of its `config`. */
  #withDefaultPlatform(services: Readonly<Record<string, Service>>): Record<string, Service> {
    const platform = this.#options.environment?.['DOCKER_DEFAULT_PLATFORM'] ?? '';
    return Object.fromEntries(
      Object.entries(services).map(([name, service]) => [
        name,
        platform === '' ? service : { platform, ...service },
      ]),
    );
  }

  /**
   * Compose lists the names of images without their services, so this lets it name the image of one more service.
   * If Compose fails, `#readConfig` reports the cause.
   */
  async #readSeparator(): Promise<string> {
    // These versions list names with an underscore, although they build names with a hyphen.
    if (/^2\.([89]|1[0-3])\./.test(this.#version)) return '-';
    const input = JSON.stringify({ services: { 'corral-probe': { build: '.' } } });
    const command = [...this.#withOverride(input), 'config', '--images'];
    const { stdout } = await run(command, { ...this.#options, input });
    return /(.)corral-probe$/m.exec(stdout)?.[1] ?? '-';
  }

  /** Only Compose knows the values from `.env`, so this reads them as the environment of one more service. */
  async #readVariables(names: readonly string[]): Promise<Readonly<Record<string, string | null>>> {
    if (names.length === 0) return {};
    const services = { 'corral-variables': { image: 'none', environment: [...new Set(names)] } };
    const { config } = await this.#readConfig(JSON.stringify({ services }));
    return config.services?.['corral-variables']?.environment ?? {};
  }

  async #readConfig(
    input = '',
  ): Promise<{ readonly config: ComposeConfig; readonly stderr: string }> {
    const command = [...this.#withOverride(input), 'config', '--format=json'];
    const { code, stdout, stderr } = await run(command, { ...this.#options, input });
    // Compose doubles each dollar sign, so that its output is a Compose file again.
    if (code === 0)
      return { config: JSON.parse(stdout.replaceAll('$$', '$')) as ComposeConfig, stderr };
    throw new ClusterError(
      'E_CONFIG',
      `Compose cannot read ${this.#files.join(' with ')}: ${toLines(stderr.replace(quotedValuePattern, '')).join('\n  ')}`,
      {
        remedies: ['correct the file, until "docker compose config" accepts it'],
      },
    );
  }
}

function listMultiPlatformServices({ services = {} }: ComposeConfig): readonly string[] {
  return Object.keys(services).filter(
    (name) => (services[name]?.build?.platforms?.length ?? 0) > 1,
  );
}

async function run(
  command: readonly string[],
  { environment, signal, input = '', onLine }: CliOptions & RunOptions,
): Promise<RunResult> {
  const { child, exited } = startProcess(command, {
    stdio: ['pipe', 'pipe', 'pipe'],
    env: environment,
    signal,
  });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', (text: string) => {
      output[name] += text;
      if (onLine !== undefined) for (const line of toLines(text)) onLine(line);
    });
  }
  // Compose may exit before it reads its input.
  child.stdin.on('error', () => undefined).end(input);
  const { code } = await exited.finally(() => signal?.throwIfAborted());
  return { code, ...output };
}

function toLines(text: string): readonly string[] {
  return text
    .replaceAll(warningPattern, '')
    .split(/\s*\n\s*/)
    .filter(Boolean);
}
