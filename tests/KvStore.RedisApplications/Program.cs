using KvStore.RedisApplications;

switch (args)
{
    case ["hangfire", "worker", var port, var queue]:
        await HangfireJobs.Work(AddressOf(port), queue);
        return 0;
    case ["hangfire", "producer", var port, var queue]:
        await HangfireJobs.Produce(AddressOf(port), queue);
        return 0;
    case ["signalr", .. var ports]:
        await SignalRServers.Run([.. ports.Select(AddressOf)]);
        return 0;
    case ["fusioncache", .. var ports]:
        await FusionCaches.Run([.. ports.Select(AddressOf)]);
        return 0;
    case ["rwlock", .. var ports]:
        await ReaderWriterLocks.Run([.. ports.Select(AddressOf)]);
        return 0;
    default:
        await Console.Error.WriteLineAsync("usage: hangfire worker|producer PORT QUEUE, or signalr|fusioncache|rwlock PORT...");
        return 2;
}

// The client's default timeouts of five seconds are too short for a busy machine.
static string AddressOf(string port) => $"127.0.0.1:{port},connectTimeout=60000,syncTimeout=60000,asyncTimeout=60000";
