// The locksmith version whose commands, settings and output this package reproduces.

export const version = '0.6.2';
