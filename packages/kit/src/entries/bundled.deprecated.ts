// Names that earlier releases of `@corral/kit/bundled` exported.
export {
  /** @deprecated Use `wrapBundleCode`. */
  wrapBundleCode as asFunction,
  /** @deprecated Use `encodeCodeCache`. */
  encodeCodeCache as encodeCompiled,
  /** @deprecated Use `LoadedBundle`. */
  type LoadedBundle as Bundled,
} from '../programs/bundled.js';
