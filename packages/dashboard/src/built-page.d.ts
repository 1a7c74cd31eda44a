// Types for dist/built-page.js, which tools/bundle-page.js generates from src/page.
export const page: {
  /** The complete HTML document. It loads no other files. */
  readonly html: string;
  /** The Content-Security-Policy source expressions that allow the inline script and style. */
  readonly scriptSource: string;
  readonly styleSource: string;
};
