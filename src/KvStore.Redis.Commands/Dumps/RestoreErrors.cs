namespace KvStore.Redis.Commands.Dumps;

/// <summary>The errors of RESTORE that Redis also returns. Migration tools match their text.</summary>
internal static class RestoreErrors
{
    public static readonly Reply.Error KeyExists = new("BUSYKEY", "Target key name already exists.");
    public static readonly Reply.Error Checksum = new("ERR", "DUMP payload version or checksum are wrong");
    public static readonly Reply.Error DataFormat = new("ERR", "Bad data format");
    public static readonly Reply.Error Ttl = new("ERR", "Invalid TTL value, must be >= 0");
    public static readonly Reply.Error IdleTime = new("ERR", "Invalid IDLETIME value, must be >= 0");
    public static readonly Reply.Error Frequency = new("ERR", "Invalid FREQ value, must be >= 0 and <= 255");
    public static readonly Reply.Error ExpireTime = CommandErrors.ExpireTime("RESTORE");

    private static readonly HashSet<Reply.Error> All =
        [KeyExists, Checksum, DataFormat, Ttl, IdleTime, Frequency, ExpireTime, CommandErrors.Syntax, CommandErrors.NotAnInteger];

    public static bool Includes(Reply.Error error) => All.Contains(error);
}
