namespace KvStore.EndToEnd;

/// <summary>Reads that outlast a stall of the machine.</summary>
internal static class RepeatedReads
{
    /// <summary>Returns the first reply that is not one of the <see cref="TransientErrors"/>.</summary>
    public static async Task<RedisReply> ReadPatiently(this RespClient client, params string[] command)
    {
        RedisReply reply = null!;
        await Waiting.Until(
            async () => !TransientErrors.Includes((reply = await client.Ask(command)).Error),
            $"{string.Join(' ', command)} succeeds");
        return reply;
    }
}
