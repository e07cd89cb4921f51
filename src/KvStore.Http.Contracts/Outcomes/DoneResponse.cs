namespace KvStore.Http.Contracts.Outcomes;

/// <summary>The response to a completed request that has no result.</summary>
internal sealed record DoneResponse(string Outcome) : ApiResponse
{
    public const string Done = "done";

    public static DoneResponse Instance { get; } = new(Done);
}
