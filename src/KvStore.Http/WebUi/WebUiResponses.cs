using System.Text.Json;
using System.Text.Json.Serialization;
using KvStore.Core.Identity;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.WebUi;

/// <summary>Builds the web UI's JSON responses. Site/types.d.ts declares their types.</summary>
internal static class WebUiResponses
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        Converters = { new AsText<NodeId>(), new AsText<RingEpoch>() },
    };

    public static IResult Of(object? value) =>
        Results.Text(JsonSerializer.SerializeToUtf8Bytes(value, Options), "application/json; charset=utf-8");

    public static IResult Done(string message) => Results.Json(new { schema = 1, outcome = "done", message });

    public static IResult Refused(int status, string message) =>
        Results.Json(new { schema = 1, outcome = "refused", message }, statusCode: status);

    public static IResult Unknown(string message) =>
        Results.Json(new { schema = 1, outcome = "unknown", message }, statusCode: StatusCodes.Status504GatewayTimeout);

    private sealed class AsText<T> : JsonConverter<T>
        where T : struct
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }
}
