// Restores the PATH of the user's shell. npx and `npm run` prepend directories that contain
// Corral's `etcd` and `etcdctl`, but a user's script expects the ones installed on the host.
import { delimiter } from 'node:path';

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Matches the directories that npm prepends: `node_modules/.bin` of the project, its ancestors and
 * the npx cache, and npm's `node-gyp-bin`.
 */
const npmBinPattern = /(^|[\\/])(node_modules[\\/]\.bin|node-gyp-bin)[\\/]?$/;

export function withUserPath(environment: Environment): Environment {
  const { PATH, npm_config_user_agent: npmUserAgent } = environment;
  // If npm did not start Corral, leave PATH alone. Every `node_modules/.bin` in it is the user's own
  // choice.
  if (PATH === undefined || npmUserAgent === undefined) return environment;
  const dirs = PATH.split(delimiter).filter((dir) => !npmBinPattern.test(dir));
  return { ...environment, PATH: dirs.join(delimiter) };
}
