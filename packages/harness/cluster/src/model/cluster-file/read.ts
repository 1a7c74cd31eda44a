// Reads a cluster file and resolves its paths. If Corral found the file by itself and the user did not name
// it, the file may have come with a repository that the user has not read. Such a file is "confined": it must
// not refer to anything outside its directory.
import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import {
  ClusterError,
  decodeText,
  errorMessage,
  readLimitedSync,
  systemErrorCode,
} from '@corral/kit';
import { isCloudConfigTarget } from '../plan/node-slots.js';
import { expandHome, formatRule, parseMountRule } from '../plan/rule-syntax.js';
import { splitEntry } from '../plan/option-types.js';
import { namePattern } from '../plan/options.js';
import { isPrivate, parseSubnetOption } from '../plan/subnet-option.js';
import { checkValue } from '../planner/check-spec.js';
import { toFlagEntries } from '../store-settings/requested-settings.js';
import { locateError } from './cluster-file.js';
import type { ClusterFile, FileSource, FileValue } from './cluster-file.js';
import { fileKeys } from './keys.js';

const clusterFileName = 'corral.yaml';

export const fileBytesMax = 1024 * 1024;
/**
 * Matches a NAME=VALUE setting that may refer to a file or a server. On process nodes, such a setting would
 * reach the host's files and servers.
 */
const locationSettingPattern =
  /^[^=]*(file|dir|directory|path|socket|addr|address|urls?|endpoints?)=.|\/|(priv|pub)-key=/;

type PathScope = { readonly dir: string; readonly isConfined: boolean };

/** Reads a file that the user named. Throws ClusterError E_CONFIG. */
export async function readClusterFile(file: string, cwd = '.'): Promise<ClusterFile> {
  const path = resolve(cwd, file);
  const source = readSource(file, path);
  return loadFile(source, { dir: realpathSync(dirname(path)), isConfined: false });
}

/**
 * Reads the corral.yaml in `cwd`. Returns undefined if there is none, or if it belongs to another tool. Throws
 * ClusterError E_CONFIG.
 */
export async function findClusterFile(
  cwd: string,
  warn: (text: string) => void,
): Promise<ClusterFile | undefined> {
  const path = join(cwd, clusterFileName);
  if (!existsSync(path) || !statSync(path).isFile()) return undefined;
  const scope = { dir: realpathSync(cwd), isConfined: true };
  const source = readSource(clusterFileName, path);
  const { belongsToAnotherTool } = await import('./parse.js');
  if (belongsToAnotherTool(source.text)) {
    warn(
      `ignoring ${clusterFileName}, which seems to belong to another tool. If it is Corral's, pass --config ${clusterFileName}`,
    );
    return undefined;
  }
  // This call throws if the cluster file itself is a symlink that leads out of the directory.
  resolvePath(clusterFileName, scope);
  return loadFile(source, scope);
}

function readSource(file: string, path: string): FileSource {
  try {
    return { file, text: decodeText(readLimitedSync(path, fileBytesMax)) };
  } catch (error) {
    throw new ClusterError('E_CONFIG', `cannot read ${file}: ${errorMessage(error)}`, {
      cause: error,
    });
  }
}

async function loadFile(source: FileSource, scope: PathScope): Promise<ClusterFile> {
  // Import the parser lazily, so that commands without a cluster file do not load the YAML library.
  const { parseClusterFile } = await import('./parse.js');
  const values = { ...parseClusterFile(source) };
  for (const key of fileKeys) {
    const resolved = values[key]?.map(({ text, offset }): FileValue => {
      try {
        return { text: resolveValue(key, text, scope), offset };
      } catch (error) {
        if (!(error instanceof ClusterError)) throw error;
        throw locateError(source, offset, error);
      }
    });
    if (resolved !== undefined) values[key] = resolved;
  }
  return {
    ...source,
    path: join(scope.dir, basename(source.file)),
    values,
    isConfined: scope.isConfined,
  };
}

/**
 * Resolves one value of a cluster file, and makes the checks that the planner cannot make. The planner checks
 * the rest later, and `explainSource` adds the position in the file to its errors.
 */
function resolveValue(key: string, text: string, scope: PathScope): string {
  if (key === 'mount') return resolveMount(text, scope);
  if (key === 'cloud-config') return resolveCloudConfig(text, scope);
  if (key === 'replace') {
    const [name, path] = splitEntry(text);
    return `${name}=${path && resolvePath(expandHome(path), scope)}`;
  }
  if (key === 'compose') return resolvePath(expandHome(text), scope);
  if (key === 'set') return resolveSetting(text, scope);
  if (key === 'subnet' && scope.isConfined && !isPrivate(parseSubnetOption(text)))
    throw confinementError(`the subnet ${text} takes addresses outside the private ranges`);
  if (key === 'port') checkValue('ports', text);
  if (key !== 'name' || namePattern.test(text)) return text;
  throw new ClusterError('E_CONFIG', `"${text}" is not a valid cluster name`, {
    remedies: ['use at most 39 characters from a-z, 0-9, - and _'],
  });
}

function resolveMount(text: string, scope: PathScope): string {
  const rule = parseMountRule(text);
  if (rule.isWritable && scope.isConfined)
    throw confinementError(`the mount of ${rule.source} is writable`);
  return formatRule({ ...rule, source: resolvePath(rule.source, scope) });
}

function resolveCloudConfig(text: string, scope: PathScope): string {
  const [target, path] = splitEntry(text);
  if (isCloudConfigTarget(target)) return `${target}=${resolvePath(expandHome(path), scope)}`;
  throw new ClusterError('E_CONFIG', `cloud-config: "${target}" is not a role or a node`, {
    remedies: ['use central, worker, or the position of a node, such as n1 or w2'],
  });
}

function resolveSetting(text: string, { isConfined }: PathScope): string {
  const [name, value] = splitEntry(text);
  const setting = toFlagEntries({ [name]: value })
    .flat()
    .join('=');
  if (isConfined && locationSettingPattern.test(setting))
    throw confinementError(`the setting ${name} may name a file or an address`);
  return setting;
}

function resolvePath(text: string, { dir, isConfined }: PathScope): string {
  let path = resolve(dir, text);
  try {
    path = realpathSync(path);
  } catch (error) {
    const reason =
      systemErrorCode(error) === 'ENOENT' ? `${path} does not exist` : errorMessage(error);
    throw new ClusterError('E_CONFIG', reason, {
      remedies: ["correct the path, which is relative to the file's directory"],
    });
  }
  if (isConfined && relative(dir, path).split(sep)[0] === '..')
    throw confinementError(`${text} resolves to ${path}, outside the file's directory`);
  return path;
}

export function confinementError(reason: string): ClusterError {
  return new ClusterError(
    'E_CONFIG',
    `${reason}; only a file that is named with --config may do that`,
    {
      remedies: [`corral up --config ${clusterFileName}  # if you have read the file and trust it`],
    },
  );
}
