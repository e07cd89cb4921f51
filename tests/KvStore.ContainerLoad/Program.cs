using KvStore.ContainerLoad;

if (args is ["write", var host, var authority, var password])
{
    await Writes.Run(new Cluster(host, authority, password));
    return 0;
}
if (args is ["verify", _, _, _, var keys]) return await Verification.Run(new Cluster(args[1], args[2], args[3]), keys);
await Console.Error.WriteLineAsync("usage: write|verify HOST CA-FILE PASSWORD-FILE [KEYS-FILE]");
return 2;
