// Names that earlier releases of `@corral/units/testing` exported.
export {
  /** @deprecated Use `managerContractTests`. */
  managerContractTests as managerRules,
  /** @deprecated Use `ManagerContractTest`. */
  type ManagerContractTest as ManagerRule,
} from './manager-contract.js';
