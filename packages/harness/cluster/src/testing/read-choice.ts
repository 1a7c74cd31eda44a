// Reads the environment variables that configure the vitest fixtures.
import { ClusterError } from '@corral/kit';
import type { Environment } from '../model/runtime/provider.js';

/** Reads an optional environment variable. Throws ClusterError E_CONFIG if its value is not among `choices`. */
export function readChoice<Choice extends string>(
  environment: Environment,
  variable: string,
  choices: readonly Choice[],
): Choice | undefined {
  const text = environment[variable] ?? '';
  const choice = choices.find((candidate) => candidate === text);
  if (choice !== undefined || text === '') return choice;
  throw new ClusterError('E_CONFIG', `${variable}=${text}: expected ${choices.join(' or ')}`);
}
