using System.Text.Json;

namespace KvStore.Http.Contracts.Outcomes;

/// <summary>What a client looks for in the body of any error. Nothing is required, because a proxy may have sent it.</summary>
internal sealed record AnyError(string? Message = null, string? Login = null, string? Advice = null)
{
    /// <summary>Returns no fields for a body of another form.</summary>
    public static AnyError In(string body)
    {
        try
        {
            return JsonSerializer.Deserialize<AnyError>(body, ApiJson.Options) ?? new AnyError();
        }
        catch (JsonException)
        {
            return new AnyError();
        }
    }
}
