// The part of `@corral/kit/testing` that only Corral's other packages use. It may change in any release.
export { allowsUserNamespaces } from '../testing/user-namespaces.js';
