// Finds the Kubernetes binaries on the host.
import { basename, dirname, resolve } from 'node:path';
import { ClusterError, findTool } from '@corral/kit';
import { listProjectAssets, mayDownloadAssets } from './project-assets.js';

type Environment = Readonly<Record<string, string | undefined>>;

export type KubernetesBinaries = {
  readonly apiServer: string;
  readonly kubectl: string | undefined;
  /** The paths of kube-controller-manager and kube-scheduler. Undefined if the controllers were not requested. */
  readonly controllers: { readonly manager: string; readonly scheduler: string } | undefined;
};

type BinarySearch = {
  readonly hasControllers: boolean;
  /** A directory in the user's project. If set, the project's bin/k8s is searched too. */
  readonly cwd?: string;
};

/** The last directory that envtest searches. */
const defaultAssetsDir = '/usr/local/kubebuilder/bin';
const condaRemedy =
  'install them from conda-forge: micromamba create -p ~/kubernetes -c conda-forge kubernetes-server kubernetes-client, then export KUBEBUILDER_ASSETS=~/kubernetes/bin';
const projectRemedy = "run the project's own test command, which downloads it, such as make test";
const envtestRemedy =
  'install it with Go: go install sigs.k8s.io/controller-runtime/tools/setup-envtest@latest, then export KUBEBUILDER_ASSETS="$(setup-envtest use -p path)"';

/**
 * Looks for each binary in its TEST_ASSET_* variable, then in KUBEBUILDER_ASSETS, in the project's bin/k8s, on
 * PATH, and in envtest's default directory. Throws `ClusterError` E_PROGRAM_MISSING if a required one is missing.
 */
export function findBinaries(
  environment: Environment,
  { hasControllers, cwd }: BinarySearch,
): KubernetesBinaries {
  // Skip the project's bin/k8s if controllers are needed. It does not contain them, and controllers from
  // elsewhere must not be newer than the API server.
  const usesProject = cwd !== undefined && !hasControllers;
  const projectDirs = usesProject ? listProjectAssets(cwd) : [];
  const findRequired = (name: string): string => {
    const path = findBinary(name, environment, projectDirs);
    if (path !== undefined) return path;
    const assets = environment['KUBEBUILDER_ASSETS'] ?? '';
    const message = `${name} was not found in KUBEBUILDER_ASSETS${assets === '' ? '' : ` (${assets})`}${usesProject ? ', in bin/k8s' : ''} or on PATH`;
    // Suggest only conda if controllers are needed, because setup-envtest does not provide them.
    const remedies = hasControllers
      ? ([condaRemedy] as const)
      : cwd !== undefined && mayDownloadAssets(cwd)
        ? ([projectRemedy, envtestRemedy, condaRemedy] as const)
        : ([envtestRemedy, condaRemedy] as const);
    throw new ClusterError('E_PROGRAM_MISSING', message, { remedies });
  };
  return {
    apiServer: findRequired('kube-apiserver'),
    kubectl: findBinary('kubectl', environment, projectDirs),
    controllers: hasControllers
      ? {
          manager: findRequired('kube-controller-manager'),
          scheduler: findRequired('kube-scheduler'),
        }
      : undefined,
  };
}

/** Finds one binary. The returned path is absolute, because tests run in other working directories. */
function findBinary(
  name: string,
  environment: Environment,
  projectDirs: readonly string[],
): string | undefined {
  const variable = `TEST_ASSET_${name.toUpperCase().replaceAll('-', '_')}`;
  const { [variable]: override = '', KUBEBUILDER_ASSETS: assets = '' } = environment;
  const path =
    override === ''
      ? (findTool(name, {}, [assets, ...projectDirs]) ??
        findTool(name, environment, [defaultAssetsDir]))
      : findTool(basename(override), {}, [dirname(override)]);
  if (path !== undefined || override === '') return path && resolve(path);
  throw new ClusterError(
    'E_PROGRAM_MISSING',
    `${variable} is set to ${override}, which is not an executable file`,
    {
      remedies: [`set ${variable} to the path of ${name}, or unset it`],
    },
  );
}
