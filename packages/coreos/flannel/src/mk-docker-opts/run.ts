// The mk-docker-opts command, which generates Docker engine options from flanneld's subnet file.
import { parseArgs } from 'node:util';
import {
  TooLargeError,
  decodeText,
  errorMessage,
  readLimitedSync,
  replaceFile,
  stackSuffix,
  systemErrorCode,
} from '@corral/kit';
import { formatDockerOptions } from '../docker-options.js';
import { FlannelError } from '../errors.js';
import { parseSubnetFile, subnetFileBytesMax } from '../subnet-file.js';

const usage = `mk-docker-opts [-f FLANNEL-ENV-FILE] [-d DOCKER-ENV-FILE] [-i] [-c] [-m] [-k COMBINED-KEY]

Generate Docker daemon options based on flannel env file
OPTIONS:
	-f	Path to flannel env file. Defaults to /run/flannel/subnet.env
	-d	Path to Docker env file to write to. Defaults to /run/docker_opts.env
	-i	Output each Docker option as individual var. e.g. DOCKER_OPT_MTU=1500
	-c	Output combined Docker options into DOCKER_OPTS var
	-k	Set the combined options key to this value (default DOCKER_OPTS=)
	-m	Do not output --ip-masq (useful for older Docker version)
`;

export function runMkDockerOpts(
  args: readonly string[],
  io: {
    readonly environment: Readonly<Record<string, string | undefined>>;
    readonly stderr: (text: string) => void;
  },
): number {
  try {
    const { values } = parseArgs({
      args: [...args],
      options: {
        env: { type: 'string', short: 'f', default: '/run/flannel/subnet.env' },
        docker: { type: 'string', short: 'd', default: '/run/docker_opts.env' },
        single: { type: 'boolean', short: 'i', default: false },
        combined: { type: 'boolean', short: 'c', default: false },
        key: { type: 'string', short: 'k', default: 'DOCKER_OPTS' },
        plain: { type: 'boolean', short: 'm', default: false },
        help: { type: 'boolean', short: 'h', default: false },
      },
    });
    if (values.help) {
      io.stderr(usage);
      return 0;
    }
    const combined = { name: values.key, before: io.environment[values.key] ?? '' };
    const text = formatDockerOptions(parseSubnetFile(readSubnetFile(values.env)), {
      single: values.single || !values.combined,
      ...(values.combined || !values.single ? { combined } : {}),
      withIpMasq: !values.plain,
    });
    replaceFile(values.docker, text);
    return 0;
  } catch (error) {
    io.stderr(`mk-docker-opts: ${errorMessage(error)}${stackSuffix(error)}\n`);
    return 1;
  }
}

function readSubnetFile(path: string): string {
  try {
    return decodeText(readLimitedSync(path, subnetFileBytesMax));
  } catch (error) {
    if (error instanceof TooLargeError) {
      throw new FlannelError('E_SUBNET_FILE', `${path}: ${error.message}`, { cause: error });
    }
    if (systemErrorCode(error) !== 'ENOENT') throw error;
    const message = `${path} does not exist. flanneld writes it once this machine has a subnet`;
    throw new FlannelError('E_SUBNET_FILE', message, { cause: error });
  }
}
