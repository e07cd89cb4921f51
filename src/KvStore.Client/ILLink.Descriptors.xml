<!-- The trimmer keeps these assemblies whole, because Akka.NET creates their actors and serializers by name or by reflection. -->
<linker>
  <assembly fullname="Akka" />
  <assembly fullname="Akka.Remote" />
  <assembly fullname="Akka.Cluster.Tools" />
  <assembly fullname="KvStore.Client" />
  <assembly fullname="KvStore.Transport" />
  <assembly fullname="KvStore.Wire" />
</linker>
