// Finds the Kubernetes binaries on the host.
import { basename, dirname, resolve } from 'node:path';
import { ClusterError, findTool } from '@corral/kit';

type Environment = Readonly<Record<string, string | undefined>>;

export type Programs = {
  readonly apiServer: string;
  readonly kubectl: string | undefined;
  /** Undefined if the controllers were not requested. */
  readonly controllers: { readonly manager: string; readonly scheduler: string } | undefined;
};

/** The last directory that envtest searches. */
const usualAssets = '/usr/local/kubebuilder/bin';
const ofConda =
  'install them from conda-forge: micromamba create -p ~/kubernetes -c conda-forge kubernetes-server kubernetes-client, then export KUBEBUILDER_ASSETS=~/kubernetes/bin';
const ofEnvtest =
  'install it with Go: go install sigs.k8s.io/controller-runtime/tools/setup-envtest@latest, then export KUBEBUILDER_ASSETS="$(setup-envtest use -p path)"';

/** Searches envtest's locations first, then PATH. Throws `ClusterError` E_PROGRAM_MISSING. */
export function findPrograms(
  environment: Environment,
  { hasControllers }: { readonly hasControllers: boolean },
): Programs {
  const need = (name: string): string => {
    const found = find(name, environment);
    if (found !== undefined) return found;
    const assets = environment['KUBEBUILDER_ASSETS'] ?? '';
    const message = `${name} was not found in KUBEBUILDER_ASSETS${assets === '' ? '' : ` (${assets})`} or on PATH`;
    // setup-envtest does not provide the controllers.
    const remedies = hasControllers ? ([ofConda] as const) : ([ofEnvtest, ofConda] as const);
    throw new ClusterError('E_PROGRAM_MISSING', message, { remedies });
  };
  return {
    apiServer: need('kube-apiserver'),
    kubectl: find('kubectl', environment),
    controllers: hasControllers
      ? { manager: need('kube-controller-manager'), scheduler: need('kube-scheduler') }
      : undefined,
  };
}

/** Returns an absolute path, because tests run in other working directories. */
function find(name: string, environment: Environment): string | undefined {
  const variable = `TEST_ASSET_${name.toUpperCase().replaceAll('-', '_')}`;
  const { [variable]: named = '', KUBEBUILDER_ASSETS: assets = '' } = environment;
  const found =
    named === ''
      ? (findTool(name, {}, [assets]) ?? findTool(name, environment, [usualAssets]))
      : findTool(basename(named), {}, [dirname(named)]);
  if (found !== undefined || named === '') return found && resolve(found);
  throw new ClusterError(
    'E_PROGRAM_MISSING',
    `${variable} is set to ${named}, which is not an executable file`,
    {
      remedies: [`set ${variable} to the path of ${name}, or unset it`],
    },
  );
}
