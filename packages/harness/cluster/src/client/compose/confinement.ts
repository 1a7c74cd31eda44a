// Keeps a Compose project within the directory of a cluster file that the user did not name. See
// model/cluster-file/read.ts.
import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { canonicalPath, decodeText, tryOrUndefined } from '@corral/kit';
import { confinementError } from '../../model/cluster-file/read.js';
import { isWithin } from '../../model/mounts/path-overlap.js';
import { countReplicas, listFiles } from './config.js';
import type { ComposeConfig } from './config.js';

type RawService = {
  readonly extends?: { readonly file?: unknown };
  readonly env_file?: unknown;
  readonly label_file?: unknown;
};
type RawFile = {
  readonly include?: unknown;
  readonly services?: Readonly<Record<string, RawService | null>>;
};

const plainBuildKeys = ['context', 'dockerfile', 'dockerfile_inline', 'args', 'target', 'labels'];

/** Checks what Compose would read with `files`, which its output no longer shows. Throws ClusterError E_CONFIG. */
export function requireConfinedSources(files: readonly string[], root: string): void {
  const dir = dirname(files[0] ?? root);
  requireInside([...files, '.env'], dir, root);
  for (const file of files) {
    for (const document of parseAllDocuments(decodeText(readFileSync(file)), {
      merge: true,
      logLevel: 'silent',
    })) {
      const content =
        document.errors.length > 0
          ? undefined
          : tryOrUndefined(() => (document.toJS() ?? {}) as RawFile);
      if (content === undefined)
        throw confinementError(`${file} has YAML that Corral cannot verify`);
      const services = Object.values(content.services ?? {});
      if (
        content.include !== undefined ||
        services.some((service) => service?.extends?.file !== undefined)
      )
        throw confinementError(`${file} includes or extends another file`);
      const entries = services.flatMap((service) =>
        [service?.env_file ?? [], service?.label_file ?? []].flat(),
      );
      requireInside(
        entries
          .map((entry) => (entry as { path?: unknown } | null)?.path ?? entry)
          .filter((path) => typeof path === 'string'),
        dir,
        root,
      );
    }
  }
}

/** Checks the mounts and the builds. Throws ClusterError E_CONFIG. */
export function requireConfinedConfig(config: ComposeConfig, root: string): void {
  for (const [name, service] of Object.entries(config.services ?? {})) {
    const { volumes = [], build = {} } = service;
    const { context = root, dockerfile = '.' } = build;
    const key = Object.keys(build).find((other) => !plainBuildKeys.includes(other));
    if (key !== undefined) throw confinementError(`the service ${name} sets build.${key}`);
    const binds = volumes.flatMap(({ type, source = '' }) => (type === 'bind' ? source : []));
    const files = listFiles(config, service).flatMap(({ file }) => file ?? []);
    // A service without replicas is built, but mounts nothing.
    const mounts = countReplicas(service) > 0 ? [...binds, ...files] : [];
    requireInside([context, dockerfile, ...mounts], context, root);
  }
}

function requireInside(paths: readonly string[], dir: string, root: string): void {
  // A variable, a home directory or a URL may lead anywhere.
  const outside = paths.find(
    (path) =>
      /^~|^github\.com\/|[$:]/.test(path.replace(root, '')) ||
      !isWithin(canonicalPath(resolve(dir, path)), root),
  );
  if (outside !== undefined)
    throw confinementError(`the Compose project reads ${outside}, which may be outside ${root}`);
}
