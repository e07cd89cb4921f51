using System.Text.Json;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Http.Contracts.Keys;
using KvStore.Http.Contracts.Objects;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace KvStore.Http.Api.OpenApi;

/// <summary>Describes the types that have converters of their own, whose output the generator cannot know.</summary>
internal static class ConvertedSchemas
{
    public static async Task Describe(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancelled)
    {
        var type = context.JsonTypeInfo.Type;
        if (type == typeof(TextOrBytes))
        {
            var encoded = await context.GetOrCreateSchemaAsync(typeof(Base64Value), parameterDescription: null, cancelled);
            schema.OneOf = [new OpenApiSchema { Type = JsonSchemaType.String }, encoded];
        }
        else if (type == typeof(MemberScore))
        {
            var infinite = new OpenApiSchema { Type = JsonSchemaType.String, Enum = [MemberScore.Highest, MemberScore.Lowest] };
            schema.OneOf = [new OpenApiSchema { Type = JsonSchemaType.Number }, infinite];
        }
        else if (type == typeof(NodeId) || type == typeof(RingEpoch))
        {
            schema.Type = JsonSchemaType.String;
        }
        else if (type == typeof(JsonElement) || type == typeof(Ring))
        {
            schema.Type = JsonSchemaType.Object;
        }
    }
}
