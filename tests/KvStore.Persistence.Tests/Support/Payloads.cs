using System.Text;
using Akka.Actor;
using Akka.Persistence.Journal;
using Akka.Serialization;

namespace KvStore.Persistence.Tests;

/// <summary>Has a serializer with a string manifest, which cannot write the text "bad".</summary>
public sealed record Note(string Text)
{
    public const string Settings = """
        akka.actor.serializers.note = "KvStore.Persistence.Tests.NoteSerializer, KvStore.Persistence.Tests"
        akka.actor.serialization-bindings { "KvStore.Persistence.Tests.Note, KvStore.Persistence.Tests" = note }
        akka.persistence.journal.kvstore {
          event-adapters.pair = "KvStore.Persistence.Tests.PairAdapter, KvStore.Persistence.Tests"
          event-adapter-bindings { "KvStore.Persistence.Tests.Pair, KvStore.Persistence.Tests" = pair }
        }
        """;
}

public sealed class NoteSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    public override int Identifier => -77;

    public override string Manifest(object o) => "v2";

    public override byte[] ToBinary(object obj) =>
        obj is Note { Text: not "bad" } note ? Encoding.UTF8.GetBytes(note.Text) : throw new NotSupportedException();

    public override object FromBinary(byte[] bytes, string manifest) => new Note($"{Encoding.UTF8.GetString(bytes)} {manifest}");
}

/// <summary>Is stored with a tag and a manifest, and read as two events.</summary>
public sealed record Pair(string First, string Second);

public sealed class PairAdapter : IEventAdapter
{
    public string Manifest(object evt) => "pair-1";

    public object ToJournal(object evt) => new Tagged(evt, ["pair"]);

    public IEventSequence FromJournal(object evt, string manifest) =>
        EventSequence.Create($"{((Pair)evt).First} {manifest}", ((Pair)evt).Second);
}

public sealed record WithActor(IActorRef Actor);
