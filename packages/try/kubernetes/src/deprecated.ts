// Names that earlier releases of `@corral/kubernetes` exported.
export {
  /** @deprecated Use `findBinaries`. */
  findBinaries as findPrograms,
  /** @deprecated Use `KubernetesBinaries`. */
  type KubernetesBinaries as Programs,
} from './control-plane/binaries.js';
export {
  /** @deprecated Use `ApiWatchEvent`. */
  type ApiWatchEvent as Change,
  /** @deprecated Use `KubernetesApiError`. */
  KubernetesApiError as Refusal,
} from './control-plane/api.js';
