// Interprets DOCKER_HOST. It points either to the Docker daemon that runs the nodes or, after
// `corral env NODE`, to a daemon inside a node.

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * `corral env NODE` sets this variable and DOCKER_HOST to the same value. As long as they are
 * equal, DOCKER_HOST is known to point to the Docker daemon inside a node.
 */
export const nodeEngineVariable = 'CORRAL_NODE_ENGINE';

/**
 * `corral env NODE` saves the previous DOCKER_HOST in this variable, so that new nodes are still
 * created on that Docker daemon.
 */
export const outerEngineVariable = 'CORRAL_OUTER_ENGINE';

/** Whether DOCKER_HOST points to the Docker daemon inside a node, where no nodes should be created. */
export function pointsToNodeEngine(environment: Environment): boolean {
  const host = environment['DOCKER_HOST'] ?? '';
  return host !== '' && host === environment[nodeEngineVariable];
}

/** Returns DOCKER_HOST as the user set it before any `corral env NODE`, or an empty string if it was unset. */
export function outerDockerHost(environment: Environment): string {
  const name = pointsToNodeEngine(environment) ? outerEngineVariable : 'DOCKER_HOST';
  return environment[name] ?? '';
}
