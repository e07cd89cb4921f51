using System.Text.Json;
using System.Text.Json.Serialization;
using KvStore.Core.Identity;
using KvStore.Http.Api;
using KvStore.Http.Contracts.Outcomes;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.WebUi;

/// <summary>Builds the web UI's JSON responses. Responses and Site/types.d.ts declare their types.</summary>
internal static class WebUiResponses
{
    public static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        Converters = { new AsText<NodeId>(), new AsText<RingEpoch>() },
    };

    public static IResult Of(object? value) =>
        Results.Text(JsonSerializer.SerializeToUtf8Bytes(value, Options), "application/json; charset=utf-8");

    public static IResult Done(string message) => ApiResults.Of(new PlayResponse(DoneResponse.Done, message));

    public static IResult Unknown(string message) => ApiResults.Unknown(StatusCodes.Status504GatewayTimeout, message);

    private sealed class AsText<T> : JsonConverter<T>
        where T : struct
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }
}
