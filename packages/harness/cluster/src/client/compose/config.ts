// The parts of the output of `docker compose config --format json` that Corral reads. Compose has already turned
// each short syntax into its long form, and made the paths absolute.
import { posix } from 'node:path';

type Dictionary<Value> = Readonly<Record<string, Value>>;
/** Compose prints sizes as strings, and other numbers as either type, depending on its version. */
type Numeric = number | string;

export type ComposeConfig = {
  readonly name: string;
  /** What joins the parts of default names. It is not in Compose's output, and defaults to a hyphen. */
  readonly separator?: string;
  readonly services?: Dictionary<Service>;
  readonly volumes?: Dictionary<Resource>;
  readonly networks?: Dictionary<Resource>;
  readonly configs?: Dictionary<FileResource>;
  readonly secrets?: Dictionary<FileResource>;
};

type Resource = {
  /** The name in Docker, which may differ from the key in the file. */
  readonly name?: string;
  readonly external?: boolean;
  readonly driver?: string;
  readonly driver_opts?: object;
  readonly internal?: boolean;
  readonly enable_ipv6?: boolean;
  readonly ipam?: { readonly config?: readonly object[] };
};

export type FileResource = {
  readonly file?: string;
  readonly content?: string | undefined;
  readonly environment?: string;
};

type FileReference = {
  readonly source: string;
  readonly target?: string;
  readonly uid?: string;
  readonly gid?: string;
  readonly mode?: Numeric;
};

export type Volume = {
  readonly type: string;
  readonly source?: string;
  readonly target: string;
  readonly read_only?: boolean;
  readonly bind?: { readonly create_host_path?: boolean; readonly propagation?: string };
  readonly volume?: { readonly nocopy?: boolean; readonly subpath?: string };
  readonly tmpfs?: { readonly size?: Numeric; readonly mode?: number };
};

type Port = {
  readonly target: number;
  readonly published?: Numeric;
  readonly protocol?: string;
  readonly host_ip?: string;
};

export type Healthcheck = {
  readonly test?: readonly string[];
  readonly disable?: boolean;
  readonly retries?: number;
  readonly interval?: string;
  readonly timeout?: string;
  readonly start_period?: string;
  readonly start_interval?: string;
};

type Resources = { readonly cpus?: Numeric; readonly memory?: Numeric; readonly pids?: Numeric };

export type Build = {
  readonly context?: string;
  readonly dockerfile?: string;
  readonly dockerfile_inline?: string;
  readonly args?: Dictionary<string | null>;
  readonly additional_contexts?: Dictionary<string>;
  readonly no_cache?: boolean;
  readonly platforms?: readonly string[];
  readonly tags?: readonly string[];
};

export type Service = Dictionary<unknown> & {
  readonly image?: string;
  readonly build?: Build;
  readonly platform?: string;
  readonly pull_policy?: string;
  readonly command?: readonly string[] | null;
  readonly entrypoint?: readonly string[] | null;
  readonly environment?: Dictionary<string | null>;
  readonly container_name?: string;
  readonly hostname?: string;
  readonly domainname?: string;
  readonly links?: readonly string[];
  readonly networks?: Dictionary<{ readonly aliases?: readonly string[] } | null>;
  readonly extra_hosts?: readonly string[] | Dictionary<string>;
  readonly ports?: readonly Port[];
  readonly expose?: readonly string[];
  readonly volumes?: readonly Volume[];
  readonly tmpfs?: readonly string[];
  readonly configs?: readonly FileReference[];
  readonly secrets?: readonly FileReference[];
  readonly depends_on?: Dictionary<{ readonly condition: string; readonly required?: boolean }>;
  readonly healthcheck?: Healthcheck;
  readonly restart?: string;
  readonly stop_grace_period?: string;
  readonly cap_add?: readonly string[];
  readonly security_opt?: readonly string[];
  readonly sysctls?: Dictionary<string>;
  readonly ulimits?: Dictionary<number | { readonly soft?: number; readonly hard?: number }>;
  readonly scale?: number;
  readonly deploy?: {
    readonly replicas?: number;
    readonly resources?: { readonly limits?: Resources; readonly reservations?: Resources };
    readonly restart_policy?: { readonly condition?: string; readonly max_attempts?: number };
  };
};

export function countReplicas({ scale, deploy }: Service): number {
  return scale ?? deploy?.replicas ?? 1;
}

/** Returns the services that have at least one container, by name. */
export function listServices({
  services = {},
}: ComposeConfig): readonly (readonly [string, Service])[] {
  return Object.entries(services)
    .filter(([, service]) => countReplicas(service) > 0)
    .sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }));
}

/** Returns the name that Compose gives to a built image, or with `replica` to a container. */
export function getDefaultName(
  { name, separator = '-' }: ComposeConfig,
  service: string,
  replica?: number,
): string {
  return [name, service, replica ?? []].flat().join(separator);
}

/** Returns the service's configs and secrets, each with its definition and its absolute path in the container. */
export function listFiles(
  config: ComposeConfig,
  service: Service,
): readonly (FileReference & FileResource & { readonly key: string; readonly target: string })[] {
  return (['configs', 'secrets'] as const).flatMap((key) =>
    (service[key] ?? []).map((reference) => {
      const { source, target = source } = reference;
      const dir = target.startsWith('/') ? '' : key === 'secrets' ? '/run/secrets/' : '/';
      return { ...config[key]?.[source], ...reference, key, target: `${dir}${target}` };
    }),
  );
}

export function normalizeTarget(target: string): string {
  return posix.resolve('/', target);
}

/** Returns the ports of a text such as "8000" or "8000-8002". */
export function expandPortRange(range: Numeric = ''): readonly number[] {
  const [first = 0, last = first] = String(range).split('-').map(Number);
  return first > 0 ? Array.from({ length: last - first + 1 }, (_, i) => first + i) : [];
}
