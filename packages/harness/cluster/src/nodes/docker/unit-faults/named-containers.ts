// Finds the containers that a unit's `ExecStart` creates with `docker run --name`. Does no I/O.
import { parseShowOutput } from '@corral/units';
import { findDockerHost, findDockerStarts } from './docker-command.js';
import type { DockerStart } from './docker-command.js';
import { printUnitRecords, readUnitRecord } from './inventory.js';

/** A script that prints the environment and the `ExecStart` commands of the services in its arguments. */
export const startCommandsScript = `systemctl show --property=Id,Environment,ExecStart -- "$@" || exit
echo
${printUnitRecords('ListUnitsByNames as $# "$@"', ['ExecStart'])}`;

/**
 * A script that prints the ID, name and image of each container named in its arguments. The containers need
 * not exist.
 */
export const inspectScript = `docker container inspect --format '{{.Id}} {{.Name}} {{.Config.Image}}' -- "$@"
exit 0`;

/** Parses the output of `startCommandsScript`. */
export function parseNamedRuns(output: string): readonly DockerStart[] {
  return parseShowOutput(output)
    .map((unit) => readUnitRecord(output, unit))
    .flatMap(({ commands, environment }) =>
      commands.flatMap((argv) => findDockerStarts(argv, findDockerHost(environment))),
    )
    .filter(({ command }) => command === 'run');
}

/**
 * Returns the IDs of the containers in the output of `inspectScript` that match one of `runs`. The names are
 * compared again, because Docker may have interpreted a name as the prefix of another container's ID.
 */
export function selectContainerIds(
  output: string,
  runs: readonly DockerStart[],
): readonly string[] {
  return [...output.matchAll(/^(\w+) \/(\S+) (.*)$/gm)]
    .filter(([, , name = '', image = '']) =>
      runs.some(
        ({ names, imagePrefix = '' }) => names.includes(name) && image.startsWith(imagePrefix),
      ),
    )
    .map(([, id = '']) => id);
}
