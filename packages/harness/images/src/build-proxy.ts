// Finds the proxy settings for the RUN steps of a build on a base image. They are passed as Docker's
// predefined build arguments, which affect neither the build cache nor the history of an image. See
// "Proxy arguments" in the Dockerfile reference, and ParseProxyConfig in the Docker CLI.
import { join } from 'node:path';
import { errorMessage, homeDirectory, systemErrorCode } from '@corral/kit';
import { dockerConfigDir, readDockerCliFile } from './engine/docker-cli-files.js';
import { isRootless, readEngineInfo, runsInVm } from './engine/engine-info.js';
import type { Engine } from './engine/engine.js';
import { proxyVariableNames } from './proxy-variables.js';
import type { Environment } from './tool.js';

export type BuildProxy = {
  readonly variables: Readonly<Record<string, string>>;
  /**
   * Whether the build must use the host's network, which is the only way for a container to reach a proxy on
   * the host's loopback interface.
   */
  readonly usesHostNetwork: boolean;
  /** Messages that tell the user which settings were ignored, and why. They never contain a setting's value. */
  readonly notes: readonly string[];
};

type Variables = Record<string, string>;

const loopbackUrlPattern = /^(\w+:\/\/)?(.*@)?(127(\.\d+){3}|localhost|\[::1\])(:\d+)?\/?$/i;

/**
 * Collects the proxy settings from Docker's config.json and the environment. An environment variable takes
 * precedence, as if it were passed with `--build-arg`, even if it is empty. The uppercase and lowercase names
 * of a variable are overridden separately.
 */
export async function findBuildProxy(
  engine: Engine,
  environment: Environment = {},
  home: string = homeDirectory(),
): Promise<BuildProxy> {
  const notes: string[] = [];
  const configFile = join(dockerConfigDir(environment, home), 'config.json');
  const variables: Variables = {};
  try {
    Object.assign(variables, readConfiguredProxies(configFile, engine.address));
  } catch (error) {
    notes.push(`ignored the proxies in ${configFile}: ${errorMessage(error)}`);
  }
  const pointsToLoopback = (source: Environment, name: string): boolean =>
    name.toLowerCase() !== 'no_proxy' && loopbackUrlPattern.test(source[name] ?? '');
  const hasLoopback = (source: Environment): boolean =>
    proxyVariableNames.some((name) => pointsToLoopback(source, name));
  const canReachLoopback =
    (hasLoopback(environment) || hasLoopback(variables)) && (await sharesHostNetwork(engine));
  // Ignore the variables that name a proxy on localhost if the daemon cannot reach it. They would break a
  // build that works without them, for example through Docker Desktop's own proxy.
  const unreachable = proxyVariableNames.filter(
    (name) => !canReachLoopback && pointsToLoopback(environment, name),
  );
  if (unreachable.length > 0)
    notes.push(`ignored ${unreachable.join(', ')}: this Docker daemon cannot reach your localhost`);
  for (const name of proxyVariableNames) {
    const value = environment[name];
    if (value !== undefined && !unreachable.includes(name)) variables[name] = value;
  }
  // Set each variable under both its uppercase and its lowercase name, because apt reads only the lowercase
  // names.
  for (const [name, value] of Object.entries(variables)) {
    variables[name.toLowerCase()] ??= value;
    variables[name.toUpperCase()] ??= value;
  }
  return {
    variables: Object.fromEntries(Object.entries(variables).filter(([, value]) => value !== '')),
    usesHostNetwork: canReachLoopback && hasLoopback(variables),
    notes,
  };
}

/**
 * Reads the proxy variables from Docker's config.json. An entry for the daemon's address replaces the default
 * entry completely.
 */
function readConfiguredProxies(file: string, address: string): Variables {
  const proxies = asObject(findField(readConfig(file), 'proxies'), '"proxies"');
  const key = Object.hasOwn(proxies, address) ? address : 'default';
  const entry = asObject(proxies[key], `"proxies"."${key}"`);
  const variables: Variables = {};
  for (const name of proxyVariableNames) {
    const field = name.toLowerCase().replace('_proxy', 'Proxy');
    const value = findField(entry, field) ?? '';
    if (typeof value !== 'string') throw new Error(`"${field}" is not a string`);
    if (value !== '') variables[name] = value;
  }
  return variables;
}

function readConfig(file: string): Readonly<Record<string, unknown>> {
  try {
    // trim() also removes a byte order mark.
    return asObject(JSON.parse(readDockerCliFile(file).trim() || '{}'), 'the content');
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return {};
    // Replace the JSON parser's message, because it quotes the file, which contains credentials.
    throw error instanceof SyntaxError ? new Error('the file is not valid JSON in UTF-8') : error;
  }
}

function asObject(value: unknown, description: string): Readonly<Record<string, unknown>> {
  if (value === undefined || value === null) return {};
  if (typeof value === 'object' && !Array.isArray(value)) return value as Record<string, unknown>;
  throw new Error(`${description} is not an object`);
}

/** Returns the value of the field `name`. Like the Docker CLI, it ignores the case of field names. */
function findField(object: Readonly<Record<string, unknown>>, name: string): unknown {
  return Object.entries(object).findLast(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];
}

async function sharesHostNetwork(engine: Engine): Promise<boolean> {
  if (!engine.isLocal) return false;
  const info = await readEngineInfo(engine);
  return !runsInVm(info) && !isRootless(info);
}
