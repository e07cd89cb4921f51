// The account that the browser is logged in with. The views offer only what its role allows; the node checks every request.

/** @type {Account} */
export const account = { name: '', role: 'read', mayReadSlowLog: false };

export const mayWrite = () => account.role !== 'read';

export const isAdmin = () => account.role === 'admin';
