// Kinds of fault that were once part of another, under whose name corral-try.json of version 1 has them.

export const formerKinds: Readonly<Partial<Record<string, string>>> = { unavailable: 'no-leader' };
