// Collects the secrets that Corral passes to a cluster's nodes, so that they can be masked in its logs.
import { readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { addPlanSecrets, parseUserData, planCloudConfig } from '@corral/cloudinit';
import { Redactor, readLimitedSync, shellQuote, tryOrUndefined } from '@corral/kit';
import type { ClusterPlan, ClusterSpec, MountRule } from '../model/plan/cluster-plan.js';
import type { ComposeContainer } from '../model/plan/compose-plan.js';
import { parseMountRule } from '../model/plan/rule-syntax.js';
import type { Environment } from '../model/runtime/provider.js';

/** The parts of a container's definition that may hold secrets. See `toContainer`. */
type ContainerDefinition = {
  readonly request: {
    readonly Env?: readonly string[];
    readonly Cmd?: readonly string[] | null;
    readonly Entrypoint?: readonly string[] | null;
    readonly Healthcheck?: { readonly Test?: readonly string[] };
    readonly HostConfig?: {
      readonly Mounts?: readonly { readonly Source?: string; readonly Target: string }[];
    };
  };
  readonly files: readonly { readonly path: string; readonly text: string }[];
};

/** A larger file is data, and not a configuration. */
const fileBytesMax = 256 * 1024;
const filesPerDirMax = 100;
/** Selects files in a mounted directory. In source code, an assignment to `token` would be taken for a secret. */
const configFilePattern = /^[^.]*$|\.env\b|\.(txt|key|conf|cnf|ini|properties|ya?ml|toml)$/;

/** `name` is relative to the mount, and empty if the mount is the file itself. */
type MountedFile = { readonly name: string; readonly text: string };

/** Returns a redactor for the logs of a cluster whose clients run with `environment`. */
export function createClusterRedactor(plan: ClusterPlan, environment: Environment): Redactor {
  return addClusterSecrets(new Redactor().addVariables(environment), plan);
}

export function addClusterSecrets(redactor: Redactor, plan: ClusterPlan): Redactor {
  const { token, publicTokens, nodes, mount = [] } = plan;
  // etcd logs a token as a part of its discovery URL.
  for (const value of [token, ...publicTokens]) redactor.addSecret(value);
  for (const { environment, options = {} } of nodes)
    redactor.addVariables({ ...environment, ...options });
  const cloudConfigs = nodes.map(({ cloudConfig }) => cloudConfig.text);
  const containers = nodes.flatMap(({ compose }) => compose ?? []);
  return addNodeSecrets(redactor, cloudConfigs, containers, mount);
}

/** Like `addClusterSecrets`, before the boot. The error of a failed boot quotes logs. */
export function addSpecSecrets(redactor: Redactor, spec: ClusterSpec): Redactor {
  const cloudConfigs = Object.values(spec.cloudConfigs).flatMap((file) => file?.text ?? []);
  const containers = spec.composeProject?.workers.map(({ container }) => container) ?? [];
  // The boot reports an invalid rule.
  const mounts = (spec.mount ?? []).flatMap(
    (text) => tryOrUndefined(() => parseMountRule(text)) ?? [],
  );
  return addNodeSecrets(redactor, cloudConfigs, containers, mounts);
}

function addNodeSecrets(
  redactor: Redactor,
  cloudConfigs: readonly string[],
  containers: readonly ComposeContainer[],
  mounts: readonly MountRule[],
): Redactor {
  for (const text of new Set(cloudConfigs)) {
    const data = parseUserData(text);
    if (data.kind !== 'cloud-config') continue;
    const addresses = { privateIpv4: '', publicIpv4: '' };
    addPlanSecrets(
      redactor,
      planCloudConfig(data.config, addresses, { onFailure: () => undefined }),
    );
  }
  const filesByNodePath = new Map<string, MountedFile[]>();
  for (const { source, path } of mounts) {
    const files = readMountedFiles(source);
    for (const { name, text } of files)
      redactor.addFile(join(basename(source), name), text).addFile(join(path, name), text);
    filesByNodePath.getOrInsert(path, []).push(...files);
  }
  for (const container of containers) addContainerSecrets(redactor, container, filesByNodePath);
  return redactor;
}

function addContainerSecrets(
  redactor: Redactor,
  container: ComposeContainer,
  filesByNodePath: ReadonlyMap<string, readonly MountedFile[]>,
): void {
  redactor.addPublicWord(container.service);
  const definition = container.files.find(({ path }) => path.endsWith('.json'));
  if (definition === undefined) return;
  const { request, files } = JSON.parse(definition.text) as ContainerDefinition;
  for (const variable of request.Env ?? []) {
    const [name = '', value] = variable.split(/=(.*)/s);
    redactor.addVariables({ [name]: value });
  }
  for (const words of [request.Entrypoint, request.Cmd, request.Healthcheck?.Test]) {
    // A word may be a whole script, as after `sh -c`.
    for (const word of words ?? []) redactor.addConfig(word);
    redactor.addConfig((words ?? []).map(shellQuote).join(' '));
  }
  for (const { Source: source = '', Target: target } of request.HostConfig?.Mounts ?? []) {
    for (const { path, text } of files) if (path === source) redactor.addFile(target, text);
    for (const { name, text } of filesByNodePath.get(source) ?? [])
      redactor.addFile(join(target, name), text);
  }
}

/** Reads a file, or the configuration files that are directly in a directory. */
function readMountedFiles(source: string): readonly MountedFile[] {
  return (tryOrUndefined(() => readdirSync(source)) ?? [''])
    .filter((name) => configFilePattern.test(name))
    .slice(0, filesPerDirMax)
    .map((name) => ({ name, text: readSmallFile(join(source, name)) }));
}

/** Returns an empty string for anything else. Reading a pipe would block, or take its data. */
function readSmallFile(path: string): string {
  const read = (): string =>
    statSync(path).isFile() ? readLimitedSync(path, fileBytesMax).toString() : '';
  return tryOrUndefined(read) ?? '';
}
