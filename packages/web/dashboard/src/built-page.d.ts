// Types for dist/built-page.js, which tools/build/bundle-page.js generates from src/page.
export const page: {
  /** The complete HTML document. It loads no other files. */
  readonly html: string;
  /** The Content-Security-Policy source expression that allows the inline script. */
  readonly scriptSource: string;
  /** The Content-Security-Policy source expression that allows the inline style. */
  readonly styleSource: string;
};
